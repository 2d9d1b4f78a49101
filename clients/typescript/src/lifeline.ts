import { once } from "node:events";
import net from "node:net";
import tls from "node:tls";
import { clock, type Service } from "./service.js";

/** A lifeline that ends within BRIEF was refused, as behind a proxy. The pause after it grows fourfold. */
const BRIEF = 5;
const LONGEST_PAUSE = 600;
/** The kernel probes a silent connection after this time, and so notices that a replica's machine is gone. */
const PROBE_AFTER = 15;

/** A connection that stays open and unused. If the process dies, its kernel closes it, and the work moves after 1 s. */
export class Lifeline {
  readonly #service: Service;
  #socket: net.Socket | undefined;
  #due = -Infinity;
  #pause = 0;

  constructor(service: Service) {
    this.#service = service;
  }

  /** Opens it at the replica that has answered last, unless it is open. */
  keep(who: object): void {
    const began = clock();
    if (began < this.#due) return;
    this.#due = Infinity;
    const ended = (): void => {
      this.close();
      const refused = clock() - began <= BRIEF;
      this.#pause = refused ? Math.min(Math.max(4 * this.#pause, BRIEF), LONGEST_PAUSE) : 0;
      this.#due = clock() + this.#pause;
    };
    this.#hold(who).then(ended, ended);
  }

  close(): void {
    this.#socket?.destroy();
  }

  /** Has no timeout, because giving up would look like a crash. */
  async #hold(who: object): Promise<void> {
    const url = new URL(`${this.#service.answering}/v1/lifelines`);
    const headers = { ...this.#service.headers(), Host: url.host, Connection: "close" };
    const socket = this.#connect(url);
    this.#socket = socket;
    socket.once("connect", () => socket.setKeepAlive(true, PROBE_AFTER * 1000));
    socket.once(url.protocol === "http:" ? "connect" : "secureConnect", () => {
      const body = JSON.stringify({ ...who, local_ip: socket.localAddress, local_port: socket.localPort });
      const fields = Object.entries({ ...headers, "Content-Length": Buffer.byteLength(body) });
      socket.write([`POST ${url.pathname} HTTP/1.1`, ...fields.map((each) => each.join(": ")), "", body].join("\r\n"));
    });
    socket.on("error", () => {}); // a second error must not end the process
    socket.unref().resume(); // with an unread answer, the kernel would send a reset instead
    await once(socket, "close");
  }

  #connect(url: URL): net.Socket {
    const host = url.hostname.replace(/^\[|\]$/g, "");
    if (url.protocol === "http:") return net.connect({ host, port: Number(url.port || 80) });
    const servername = net.isIP(host) ? undefined : host;
    return tls.connect({ host, port: Number(url.port || 443), servername, ...this.#service.trust?.() });
  }
}
