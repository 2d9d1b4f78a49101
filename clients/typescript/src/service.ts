import http from "node:http";
import https from "node:https";
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { hostname } from "node:os";
import { text } from "node:stream/consumers";
import { Refused, Unreachable } from "./errors.js";

/** What all parts of the package take. Times are in seconds. */
export interface Options {
  /** The processes that share the work. Default: "default". */
  group?: string;
  /** One or several replicas. Default: COORDSVC_SERVER, else http://127.0.0.1:8080. */
  url?: string | readonly string[];
  /** Unique in the group. Default: the host's name and the process id, numbered from the second worker on. */
  instanceId?: string;
  /** The bearer token. Default: COORDSVC_TOKEN. */
  token?: string;
  /** PEM certificates for https. Default: COORDSVC_TLS_CA_FILE, else Node's own. */
  caFile?: string;
  /** Gets failed handlers, and the beginning and end of an outage. Default: the console. */
  logger?: { warn(message: string, error?: unknown): void };
}

interface Call {
  /** Only the first replica is asked to wait: for `hold` seconds, by the query `held`. */
  hold?: number;
  held?: string;
  timeout?: number;
  signal?: AbortSignal;
}

export const clock = (): number => performance.now() / 1000;

/** Every call of a worker may be repeated, so each tries all replicas, the last one that answered first. */
export class Service {
  readonly group: string;
  readonly instanceId: string;
  readonly logger: NonNullable<Options["logger"]>;
  #replicas: string[];
  readonly #headers: Record<string, string> = { "Content-Type": "application/json", "User-Agent": "coordsvc-node" };
  readonly #ca: Buffer | undefined;

  constructor(options: Options) {
    const url = options.url || process.env.COORDSVC_SERVER || "http://127.0.0.1:8080";
    const urls = typeof url === "string" ? url.split(",") : url;
    this.#replicas = urls.map((each) => each.trim().replace(/\/+$/, "")).filter(Boolean);
    for (const each of this.#replicas.length ? this.#replicas : [""]) {
      if (!/^https?:\/\//.test(each) || !URL.canParse(each)) {
        throw new TypeError(`"${each}" is not a URL such as http://127.0.0.1:8080`);
      }
    }
    const token = (options.token ?? process.env.COORDSVC_TOKEN)?.trim();
    if (token) http.validateHeaderValue("Authorization", (this.#headers.Authorization = `Bearer ${token}`));
    const caFile = options.caFile || process.env.COORDSVC_TLS_CA_FILE;
    this.#ca = caFile ? readFileSync(caFile) : undefined;
    this.group = options.group ?? "default";
    this.instanceId = options.instanceId || `${hostname()}-${process.pid}`;
    this.logger = options.logger ?? console;
  }

  /** POST a body, or GET. */
  async call<T>(path: string, body?: object, { hold = 0, held = "", timeout = 2, signal }: Call = {}): Promise<T> {
    const failures = [];
    for (const replica of this.#replicas) {
      try {
        const [status, answer] = await this.#request(replica + path + held, body, timeout + hold, signal);
        if (status < 300 && answer) {
          this.#replicas = [replica, ...this.#replicas.filter((other) => other !== replica)];
          return answer as T;
        }
        const detail = String(answer?.detail ?? answer?.title ?? "the answer is not from coordsvc");
        if (status >= 300 && status < 500 && status !== 408 && status !== 429) {
          throw new Refused(status, String(answer?.type ?? "unknown").replace(/.*:/, ""), detail);
        }
        failures.push(`${replica}: ${status} ${detail}`);
      } catch (error) {
        if (error instanceof Refused) throw error;
        signal?.throwIfAborted();
        const { message, code } = error as NodeJS.ErrnoException;
        failures.push(`${replica}: ${message || code}`);
      }
      [hold, held] = [0, ""];
    }
    throw new Unreachable(failures.join("; "));
  }

  async #request(
    url: string,
    body: object | undefined,
    seconds: number,
    signal: AbortSignal | undefined,
  ): Promise<[number, Record<string, unknown> | undefined]> {
    const options = { method: body ? "POST" : "GET", headers: this.#headers, ca: this.#ca, signal };
    const request = (url.startsWith("https:") ? https : http).request(url, options);
    const timer = setTimeout(() => {
      closeIdleBeside(request.socket);
      request.destroy(new Error("timed out"));
    }, seconds * 1000);
    try {
      const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
        request
          .on("response", resolve)
          .on("error", reject)
          .end(body && JSON.stringify(body));
      });
      return [response.statusCode ?? 0, parse(await text(response))];
    } catch (error) {
      if (request.reusedSocket && (error as NodeJS.ErrnoException).code === "ECONNRESET") {
        return this.#request(url, body, seconds, signal); // the server had closed the idle connection
      }
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }
}

/** The idle connections to the server of a silent one may be as silent, and each would cost a timeout. */
function closeIdleBeside(silent: Socket | null): void {
  const pools = [http.globalAgent, https.globalAgent].flatMap((agent) => Object.values(agent.freeSockets));
  for (const idle of pools.flat()) {
    if (idle && idle.remoteAddress === silent?.remoteAddress && idle.remotePort === silent?.remotePort) idle.destroy();
  }
}

function parse(answer: string): Record<string, unknown> | undefined {
  try {
    return answer.startsWith("{") ? JSON.parse(answer) : undefined;
  } catch {
    return undefined;
  }
}
