//! Tests of valid settings and of the errors for invalid ones.

use super::*;

const WHOLE: &str = r#"
[node]
name = "simpul-1"
data = "data"

[listeners.public]
address = "127.0.0.1:8080"
url = "http://127.0.0.1:8080"

[listeners.officer]
address = "127.0.0.1:8081"
url = "https://127.0.0.1:8081"

[listeners.peer]
address = "127.0.0.1:8082"
advertised = "127.0.0.1:8082"

[listeners.ops]
address = "127.0.0.1:8083"
url = "http://127.0.0.1:8083"

[tls]
ca = "ca.pem"
peer_certificate = "peer.pem"
peer_key = "peer.key"
server_certificate = "server.pem"
server_key = "server.key"
"#;

fn changed(key: &str, value: &str) -> Override {
    Override { key: key.to_owned(), value: value.to_owned(), origin: variable(key) }
}

fn refusal(content: &str, overrides: &[Override]) -> String {
    let failure = parse(content, "rakit.toml", overrides).expect_err("must be refused");
    assert_eq!(failure.exit, crate::failure::Exit::Usage);
    failure.to_string()
}

#[test]
fn file_with_only_required_keys_gets_defaults() {
    let settings = parse(WHOLE, "rakit.toml", &[]).expect("valid");
    assert_eq!(settings.timers.profile, "lan");
    assert_eq!(settings.limits.drain_ms, 5_000);
}

#[test]
fn written_settings_omit_default_values() {
    let settings = parse(WHOLE, "rakit.toml", &[changed("limits.drain_ms", "7")]).expect("valid");
    let expected: Table = toml::from_str(&format!("{WHOLE}[limits]\ndrain_ms = 7")).unwrap();
    assert_eq!(toml::from_str::<Table>(&settings.to_file().unwrap()).unwrap(), expected);
}

#[test]
fn every_setting_can_be_overridden() {
    fn leaves(prefix: &str, value: &Value, found: &mut Vec<Override>) {
        let Value::Table(table) = value else {
            found.push(changed(prefix, &value.as_str().map_or_else(|| value.to_string(), str::to_owned)));
            return;
        };
        for (key, value) in table {
            let name = if prefix.is_empty() { key.clone() } else { format!("{prefix}.{key}") };
            leaves(&name, value, found);
        }
    }
    // Build settings in which every optional key is set.
    let tls = "crl = 'crl.pem'\ncommon_url = 'https://a.example'\ncommon_certificate = 'a'\ncommon_key = 'b'";
    let content = WHOLE.replace("server_key = ", &format!("{tls}\nserver_key = "));
    let content = content.replace("advertised = ", "overrides = '2=b:8082'\nadvertised = ");
    let limits = KEYS.iter().filter(|key| key.starts_with("limits.") && key.contains("_per_"));
    let limits: Vec<Override> = limits.map(|key| changed(key, "7")).collect();
    let content = format!(
        "{content}\n[telemetry]\notlp_endpoint = \"http://127.0.0.1:4318\"\notlp_percent = 5\n[sms]\nnumbers = '9168'\n[site]\nleader_map = false\n"
    );
    let content = content
        + "[attachments]\nupload_url = 'https://foto.example'\n"
        + "[bucket]\nurl = 's3://foto'\nendpoint = 'https://s3.example'\nca = 'a'\ncredentials_file = 'b'\n";
    // A certificate from files excludes one from an authority.
    let with_acme = content.replace("common_certificate = 'a'\ncommon_key = 'b'", "")
        + "[listeners.https]\naddress = '[::]:443'\n[listeners.http]\naddress = '[::]:80'\n"
        + "[acme]\ndirectory = 'https://acme.example/directory'\nca = 'a'\n";
    let mut keys = std::collections::BTreeSet::new();
    for content in [content, with_acme] {
        let settings = parse(&content, "rakit.toml", &limits).expect("valid");
        let mut found = Vec::new();
        let values = Value::try_from(settings).expect("serialises");
        leaves("", &values, &mut found);
        let overridden = parse(&content, "rakit.toml", &found).expect("each value has its key's type");
        assert_eq!(Value::try_from(overridden).expect("serialises"), values);
        keys.extend(found.into_iter().map(|change| change.key));
    }
    let mut known = KEYS.to_vec();
    known.sort_unstable();
    assert_eq!(Vec::from_iter(keys), known);
}

#[test]
fn incomplete_settings_of_the_public_name_are_refused_with_the_missing_key() {
    let url = changed("tls.common_url", "https://hasil.example");
    let (https, http) =
        (changed("listeners.https.address", "[::]:443"), changed("listeners.http.address", "[::]:80"));
    let acme = changed("acme.directory", "https://acme.example/directory");
    let (chain, key) = (changed("tls.common_certificate", "a"), changed("tls.common_key", "b"));
    let owned = |changes: &[&Override]| changes.iter().copied().cloned().collect::<Vec<_>>();
    for valid in [&[&url, &https, &http, &acme][..], &[&url, &https, &chain, &key], &[&url, &acme]] {
        parse(WHOLE, "rakit.toml", &owned(valid)).expect("valid");
    }
    for (changes, advice) in [
        (&[&https, &http, &acme][..], "need tls.common_url"),
        (&[&changed("tls.common_url", "https://10.0.0.5"), &acme], "not an IP address"),
        (&[&url, &https], "set acme.directory or tls.common_certificate"),
        (&[&url, &http], "set listeners.https.address"),
        (&[&url, &https, &acme], "set listeners.http.address"),
        (&[&url, &acme, &chain, &key], "remove one of them"),
        (&[&url, &changed("acme.directory", "letsencrypt")], "acme.directory must look like"),
    ] {
        assert!(refusal(WHOLE, &owned(changes)).contains(advice), "{advice}");
    }
}

#[test]
fn peer_overrides_must_name_each_node_once_with_host_and_port() {
    let with = |text| [changed("listeners.peer.overrides", text)];
    let settings = parse(WHOLE, "rakit.toml", &with("1=a:8082, 12=[::1]:9")).expect("valid");
    let expected = [(1, "a:8082".to_owned()), (12, "[::1]:9".to_owned())];
    assert_eq!(settings.listeners.peer.overridden(), Some(expected.into()));
    for text in ["a:8082", "1=a", "1=:8082", "1=a:0", "x=a:1", "1=a:1,1=b:1"] {
        assert!(refusal(WHOLE, &with(text)).contains("listeners.peer.overrides must look like"), "{text}");
    }
}

#[test]
fn upload_url_must_be_an_origin_that_a_browser_may_call() {
    let with = |url| [changed("attachments.upload_url", url)];
    let settings = parse(WHOLE, "rakit.toml", &with("https://foto.example:8081/")).expect("valid");
    assert_eq!(settings.attachments.upload_origin().as_deref(), Some("https://foto.example:8081"));
    for url in [
        "foto.example",
        "http://foto.example",
        "https://foto.example/unggah",
        "https://[::1]:8081",
        "https://foto_1.example",
        "https://a.example https://b.example",
        "https://a.example\"; script-src *",
    ] {
        assert!(refusal(WHOLE, &with(url)).contains("attachments.upload_url must look like"), "{url}");
    }
}

#[test]
fn unknown_key_is_refused_with_line_and_suggestion() {
    let content = WHOLE.replace("name = ", "nam = ");
    assert_eq!(refusal(&content, &[]), "rakit.toml:3: unknown key \"nam\"; did you mean \"name\"?");
    let content = format!("{WHOLE}\n[limit]\npublic_threads = 2\n");
    assert!(refusal(&content, &[]).contains("did you mean \"limits\"?"));
}

#[test]
fn invalid_value_is_refused_with_its_location() {
    let content = WHOLE.replace("\"127.0.0.1:8080\"\n", "\"nowhere\"\n");
    assert!(refusal(&content, &[]).starts_with("rakit.toml:7: "));
    let content = WHOLE.replace("https://127.0.0.1:8081", "http://127.0.0.1:8081");
    assert!(refusal(&content, &[]).contains("listeners.officer.url"));
    assert!(refusal("[node", &[]).starts_with("rakit.toml:1: "));
    assert!(refusal(&WHOLE.replace("name = \"simpul-1\"\n", ""), &[]).contains("missing field `name`"));
}

#[test]
fn later_override_wins() {
    let overrides =
        [changed("node.name", "2"), changed("limits.public_threads", "7"), changed("node.name", "tiga")];
    let settings = parse(WHOLE, "rakit.toml", &overrides).expect("valid");
    assert_eq!(settings.node.name, "tiga");
    assert_eq!(settings.limits.public_threads, 7);
}

#[test]
fn override_supplies_missing_required_key() {
    let content = WHOLE.replace("name = \"simpul-1\"\n", "");
    let settings = parse(&content, "rakit.toml", &[changed("node.name", "x")]).expect("valid");
    assert_eq!(settings.node.name, "x");
}

#[test]
fn error_for_invalid_override_names_its_origin() {
    let wrong = [changed("limits.public_threads", "many")];
    assert!(refusal(WHOLE, &wrong).starts_with("RAKIT_LIMITS_PUBLIC_THREADS: "));
    let unknown = [Override::from_flag("limits.public_thread=2").expect("KEY=VALUE")];
    assert_eq!(
        refusal(WHOLE, &unknown),
        "--set limits.public_thread: unknown key \"limits.public_thread\"; \
         did you mean \"limits.public_threads\"?"
    );
    assert!(Override::from_flag("nonsense").is_err());
}

#[test]
fn only_edge_node_may_omit_officer_listener() {
    let with = parse(WHOLE, "rakit.toml", &[]).expect("valid");
    let section = "[listeners.officer]\naddress = \"127.0.0.1:8081\"\nurl = \"https://127.0.0.1:8081\"\n";
    let without = parse(&WHOLE.replace(section, ""), "rakit.toml", &[]).expect("valid");
    assert!(with.listeners.officer_of(false).is_ok_and(|listener| listener.is_some()));
    assert_eq!(with.listeners.officer_of(true), Ok(None));
    assert_eq!(without.listeners.officer_of(true), Ok(None));
    let refused = without.listeners.officer_of(false).expect_err("must be refused");
    assert_eq!(refused.exit, crate::failure::Exit::Usage);
    assert!(refused.text.contains("listeners.officer"), "{refused}");
}

#[test]
fn ops_listener_outside_loopback_requires_https() {
    let content = WHOLE.replace("address = \"127.0.0.1:8083\"", "address = \"0.0.0.0:8083\"");
    assert!(refusal(&content, &[]).contains("listeners.ops.url"));
}

#[test]
fn trusted_proxies_must_be_ip_addresses_or_networks() {
    let settings = parse(
        WHOLE,
        "rakit.toml",
        &[
            changed("listeners.officer.proxies", "127.0.0.1, 10.0.0.0/8"),
            changed("listeners.officer.proxy_protocol", "true"),
        ],
    );
    let settings = settings.expect("valid");
    let officer = settings.listeners.officer.expect("named");
    assert!(officer.proxy_protocol);
    let proxies = officer.trusted_proxies().expect("valid");
    assert!(proxies.contains("10.1.2.3".parse().expect("an address")));
    let message = refusal(WHOLE, &[changed("listeners.public.proxies", "10.0.0.0/8, balancer")]);
    assert!(message.contains("listeners.public.proxies") && message.contains("\"balancer\""), "{message}");
    let message = refusal(WHOLE, &[changed("listeners.public.proxy_protocol", "true")]);
    assert!(message.contains("listeners.public.proxies"), "{message}");
}
