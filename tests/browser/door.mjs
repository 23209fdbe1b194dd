// A TCP load balancer in front of all nodes. Each connection goes to the first node that accepts it. Bytes pass
// unchanged; TLS ends at the node.
//
// Invariant: while answers are withheld, requests reach the node and no response bytes return.

import { connect, createServer } from "node:net";

const CONNECT_MS_MAX = 2000;

export class Door {
  static async before(addresses, port = 0) {
    const door = new Door();
    door.addresses = addresses;
    door.open = true;
    door.bytes = 0;
    door.withheld = false;
    door.pairs = new Set();
    // With Nagle's algorithm, a small write can wait 40 ms for a delayed acknowledgement.
    door.server = createServer({ noDelay: true }, (client) => door.enter(client));
    await new Promise((resolve) => door.server.listen(port, "127.0.0.1", resolve));
    door.base = `https://127.0.0.1:${door.server.address().port}`;
    return door;
  }

  /** A balancer for one public listener, without TLS. */
  static async beforePublic(url) {
    const { hostname: host, port } = new URL(url);
    const door = await Door.before([{ host, port: Number(port) }]);
    door.base = door.base.replace("https", "http");
    return door;
  }

  enter(client) {
    client.on("error", () => client.destroy());
    if (!this.open) return client.resetAndDestroy();
    this.through(client, [...this.addresses]);
  }

  through(client, left) {
    const address = left.shift();
    if (!address || client.destroyed) return client.destroy();
    const node = connect({ host: address.host, port: address.port, noDelay: true });
    const timer = setTimeout(() => node.destroy(new Error("no answer")), CONNECT_MS_MAX);
    let joined = false;
    node.on("error", () => {
      clearTimeout(timer);
      if (joined) client.destroy();
      else this.through(client, left);
    });
    node.on("connect", () => {
      clearTimeout(timer);
      joined = true;
      // The balancer may have closed, or the client may have left, while the node was connecting.
      if (!this.open || client.destroyed) return [client, node].forEach((side) => side.destroy());
      this.join(client, node, address);
    });
  }

  join(client, node, address) {
    const pair = { client, node, address };
    this.pairs.add(pair);
    client.on("data", (bytes) => node.write(bytes));
    node.on("data", (bytes) => {
      this.bytes += bytes.length;
      if (!this.withheld) client.write(bytes);
    });
    const end = () => {
      this.pairs.delete(pair);
      client.destroy();
      node.destroy();
    };
    for (const side of [client, node]) side.on("close", end);
  }

  /** The address that connections go through now. */
  current() {
    return [...this.pairs].at(-1)?.address ?? null;
  }

  /** Passes requests on and withholds every response. */
  withhold() {
    this.withheld = true;
  }

  /** Closes all connections and refuses new ones until it is reopened. */
  shut() {
    this.open = false;
    for (const { client, node } of this.pairs) {
      client.resetAndDestroy();
      node.destroy();
    }
  }

  reopen() {
    this.open = true;
    this.withheld = false;
  }

  close() {
    this.shut();
    this.server.close();
  }
}
