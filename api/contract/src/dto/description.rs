//! Describes a request body once: the [`body!`] macro derives the parser from the struct that clients send.
//!
//! Invariant: every field rule records its own error and parsing continues, so one response lists all errors of a body.
//! A body with an error is refused, whatever its rules returned.
//!
//! A JSON Schema checker cannot do this job: limits are in bytes, messages use election terms, and the result is typed.
//! Parsing forms is the hot path, so no JSON pointer or message is built for a valid field.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use std::cell::RefCell;
use std::fmt::{self, Display};
use std::ops::RangeInclusive;

use serde_json::{Map, Value};
use texts::Message;

use super::subject::escape;
use crate::error::{FieldError, Problem};

const ERRORS_MAX: usize = 100;

/// Defines a struct, and a `parse` function for JSON objects with the same fields.
///
/// The struct's field names are the allowed keys. A field's parsing rule follows `=>`, and is a chain of [`BodyField`]
/// methods. A field without a rule is accepted as a key, and `build` or the caller must parse it.
///
/// `build` gets each rule's result in a variable named after the field. It checks fields against each other and returns
/// the typed value. Its first parameter is the JSON object. Any further parameters become parameters of `parse`, and
/// the rules may use them.
macro_rules! body {
    (
        $(#[$attribute:meta])*
        pub struct $name:ident {$(
            $(#[$field_attribute:meta])*
            pub $field:ident: $wire:ty $(=> $($rule:ident($($argument:tt)*)).+)?,
        )*}

        fn build($object:ident $(, $context:ident: $context_type:ty)*) -> Option<$parsed:ty> $build:block
    ) => {
        $(#[$attribute])*
        pub struct $name {$(
            $(#[$field_attribute])*
            pub $field: $wire,
        )*}

        impl $name {
            /// Parses a JSON object with this struct's fields. The error lists every wrong field.
            pub fn parse(
                value: &serde_json::Value,
                $($context: $context_type,)*
            ) -> Result<$parsed, $crate::error::Problem> {
                $crate::dto::description::parse(value, "", |object| Self::read(object, $($context),*))
            }

            /// Parses this struct where it is nested in another body.
            pub(super) fn read(
                object: &$crate::dto::description::BodyField<'_>,
                $($context: $context_type,)*
            ) -> Option<$parsed> {
                object.object(&[$(stringify!($field)),*])?;
                Self::read_fields(object, $($context),*)
            }

            /// Like `read`, for an object whose keys are checked elsewhere.
            #[allow(clippy::unnecessary_wraps, reason = "some bodies have no required field")]
            pub(super) fn read_fields(
                $object: &$crate::dto::description::BodyField<'_>,
                $($context: $context_type,)*
            ) -> Option<$parsed> {
                $($(let $field = $object.get(stringify!($field))$(.$rule($($argument)*))+;)?)*
                $build
            }
        }
    };
}
pub(super) use body;

/// Parses a value with the given rule. `pointer` is the prefix of the JSON pointer in each error.
pub(super) fn parse<T>(
    value: &Value,
    pointer: &str,
    rule: impl FnOnce(&BodyField<'_>) -> Option<T>,
) -> Result<T, Problem> {
    let errors = Errors::default();
    let parsed = rule(&errors.root(value, pointer));
    errors.finish(parsed)
}

/// The field errors collected so far.
#[derive(Default)]
pub(super) struct Errors(RefCell<Vec<FieldError>>);

impl Errors {
    /// Wraps a JSON value as the root field. Errors in it and in its children are collected in `self`.
    pub(super) fn root<'a>(&'a self, value: &'a Value, pointer: &'a str) -> BodyField<'a> {
        BodyField { value: Some(value), required: true, pointer: Pointer::Root(pointer), errors: self }
    }

    /// Returns the value if it was parsed without errors.
    pub(super) fn finish<T>(self, parsed: Option<T>) -> Result<T, Problem> {
        let errors = self.0.into_inner();
        parsed.filter(|_| errors.is_empty()).ok_or_else(|| Problem::invalid_fields(errors))
    }
}

/// A JSON pointer that is turned into a string only when an error needs it.
#[derive(Clone, Copy)]
enum Pointer<'a> {
    Root(&'a str),
    Key(&'a Self, &'a str),
    Item(&'a Self, usize),
}

impl Display for Pointer<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Root(pointer) => formatter.write_str(pointer),
            Self::Key(parent, key) => write!(formatter, "{parent}/{}", escape(key)),
            Self::Item(parent, position) => write!(formatter, "{parent}/{position}"),
        }
    }
}

/// A position in a request body, and the value at that position, if any. The methods of this type are the parsing
/// rules.
///
/// A field is required unless [`optional`](Self::optional) is called first. A rule returns `None` if the value is
/// wrong, or is optional and absent. A rule's `detail` parameter is the error message for a wrong value.
#[derive(Clone, Copy)]
pub(super) struct BodyField<'a> {
    value: Option<&'a Value>,
    required: bool,
    pointer: Pointer<'a>,
    errors: &'a Errors,
}

impl<'a> BodyField<'a> {
    /// Records an error at this field.
    pub(super) fn refuse(&self, detail: Message) {
        let mut errors = self.errors.0.borrow_mut();
        if errors.len() < ERRORS_MAX {
            errors.push(FieldError::new(self.pointer.to_string(), detail));
        }
    }

    /// Returns `result` unchanged. If `result` is `None`, records `detail` as an error.
    pub(super) fn or_refuse<T>(&self, result: Option<T>, detail: Message) -> Option<T> {
        if result.is_none() {
            self.refuse(detail);
        }
        result
    }

    /// A member of this object.
    pub(super) fn get<'b>(&'b self, key: &'b str) -> BodyField<'b> {
        let value = self.value.and_then(|object| object.get(key));
        BodyField { value, required: true, pointer: Pointer::Key(&self.pointer, key), errors: self.errors }
    }

    /// Whether this object has a member that is not null.
    pub(super) fn has(&self, key: &str) -> bool {
        self.get(key).optional().value.is_some()
    }

    /// Allows the field to be missing or null.
    pub(super) fn optional(self) -> Self {
        Self { value: self.value.filter(|value| !value.is_null()), required: false, ..self }
    }

    /// Allows the field to be null, but not missing.
    pub(super) fn nullable(self) -> Self {
        if self.value.is_some() { self.optional() } else { self }
    }

    /// The value, of any JSON type.
    pub(super) fn value(&self) -> Option<&'a Value> {
        if self.required { self.or_refuse(self.value, texts::key_missing()) } else { self.value }
    }

    /// Validates this field with a custom function, such as the `read` function of a nested body.
    pub(super) fn with<T>(&self, rule: impl FnOnce(&Self) -> T) -> T {
        rule(self)
    }

    /// An object with any keys.
    pub(super) fn map(&self) -> Option<&'a Map<String, Value>> {
        self.or_refuse(self.value()?.as_object(), texts::not_an_object())
    }

    /// An object that may have these keys and no others.
    pub(super) fn object(&self, keys: &[&str]) -> Option<()> {
        for key in self.map()?.keys().filter(|key| !keys.contains(&key.as_str())) {
            self.get(key).refuse(texts::key_unknown());
        }
        Some(())
    }

    /// `true` or `false`.
    pub(super) fn flag(&self) -> Option<bool> {
        self.or_refuse(self.value()?.as_bool(), texts::not_a_flag())
    }

    /// An integer from 0 to `count_max`.
    pub(super) fn count(&self, count_max: u32) -> Option<u32> {
        let count = self.value()?.as_u64().and_then(|count| u32::try_from(count).ok());
        let count = count.filter(|count| *count <= count_max);
        // Build the message only on error: it allocates, and a form has hundreds of numbers.
        count.or_else(|| self.or_refuse(None, texts::not_in_range(0, count_max)))
    }

    /// Any string.
    pub(super) fn str(&self) -> Option<&'a str> {
        self.or_refuse(self.value()?.as_str(), texts::not_a_text())
    }

    /// Accepts any string and returns an owned copy.
    pub(super) fn text(&self) -> Option<String> {
        self.str().map(str::to_owned)
    }

    /// A string that passes a check.
    pub(super) fn text_if(&self, allowed: impl FnOnce(&str) -> bool, detail: Message) -> Option<String> {
        self.parsed(|text| allowed(text).then(|| text.to_owned()), detail)
    }

    /// A string, converted by a parser.
    pub(super) fn parsed<T>(&self, parse: impl FnOnce(&str) -> Option<T>, detail: Message) -> Option<T> {
        self.or_refuse(parse(self.str()?), detail)
    }

    /// A string that must be the name of one of `values`. Returns that value.
    pub(super) fn one_of<T: Copy>(
        &self,
        values: impl IntoIterator<Item = T>,
        name: fn(T) -> &'static str,
        detail: Message,
    ) -> Option<T> {
        self.parsed(|text| values.into_iter().find(|value| name(*value) == text), detail)
    }

    /// Like [`parsed`](Self::parsed), but a value that is not a string gets the error `detail` too.
    pub(super) fn code<T>(&self, parse: impl FnOnce(&str) -> Option<T>, detail: Message) -> Option<T> {
        self.or_refuse(self.value.and_then(Value::as_str).and_then(parse), detail)
    }

    /// The items of a list; empty if the value is absent or not a list.
    pub(super) fn items(&self) -> impl ExactSizeIterator<Item = BodyField<'_>> {
        let list = self.value().and_then(|value| self.or_refuse(value.as_array(), texts::not_a_list()));
        list.map(Vec::as_slice).unwrap_or_default().iter().enumerate().map(|(position, value)| BodyField {
            value: Some(value),
            required: true,
            pointer: Pointer::Item(&self.pointer, position),
            errors: self.errors,
        })
    }

    /// A list. Returns the items that `rule` accepts.
    pub(super) fn list<T>(&self, mut rule: impl FnMut(&BodyField<'_>) -> Option<T>) -> Vec<T> {
        self.items().filter_map(|item| rule(&item)).collect()
    }

    /// A list of a limited length. Items beyond the limit are not read.
    pub(super) fn list_of<T>(
        &self,
        length: RangeInclusive<usize>,
        rule: impl Fn(&BodyField<'_>) -> Option<T>,
        detail: Message,
    ) -> Vec<T> {
        let items = self.items();
        if !length.contains(&items.len()) {
            self.refuse(detail);
        }
        items.take(*length.end()).filter_map(|item| rule(&item)).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn count_field_accepts_only_integers_in_range() {
        let count = |value: &Value| parse(value, "/x", |field| field.count(99_999));
        for wrong in ["-1", "1.0", "1.5", "1e2", "\"1\"", "null", "100000", "18446744073709551616", "[]"] {
            let problem = count(&serde_json::from_str(wrong).expect("JSON")).expect_err(wrong);
            assert_eq!(problem.extra.errors.map(|errors| errors.len()), Some(1));
        }
        assert_eq!(count(&json!(99_999)).ok(), Some(99_999));
    }

    #[test]
    fn number_of_reported_field_errors_is_capped() {
        let list = json!(vec!["x"; 2 * ERRORS_MAX]);
        let problem = parse(&list, "", |list| Some(list.list(|item| item.count(1)))).expect_err("no counts");
        assert_eq!(problem.extra.errors.map(|errors| errors.len()), Some(ERRORS_MAX));
    }
}
