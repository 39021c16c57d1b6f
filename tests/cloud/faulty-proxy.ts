/** A forward proxy on loopback that passes plain HTTP to one emulator, and fails the requests that a test selects. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** A number is an HTTP status. The last two faults occur after the service has executed the request. */
export type Fault = number | 'reset' | 'lost response' | 'truncated response';

export class FaultyProxy implements Disposable {
  /** The number of requests so far. */
  requests = 0;
  /** Selects the fault of a request, by its number. */
  faultOf: (index: number) => Fault | undefined = () => undefined;
  readonly #port: number;
  readonly #server = createServer((incoming, response) => {
    this.#serve(incoming, response).catch(() => response.destroy());
  });

  constructor(endpoint: string) {
    this.#port = Number(new URL(endpoint).port);
  }

  /** Returns the URL of the proxy. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const fault = this.faultOf(this.requests++);
    const body = Buffer.concat(await incoming.toArray());
    if (fault === 'reset') return incoming.socket.resetAndDestroy();
    if (typeof fault === 'number') return response.writeHead(fault).end();
    const { method, url = '' } = incoming;
    const path = url.replace(/^http:\/\/[^/]*/, '');
    const { expect: _, 'transfer-encoding': __, ...given } = incoming.headers;
    const headers = { ...given, 'content-length': body.length };
    const forwarded = request({ host: '127.0.0.1', port: this.#port, method, path, headers, agent: false }).end(body);
    const [upstream] = (await once(forwarded, 'response')) as [IncomingMessage];
    const bytes = Buffer.concat(await upstream.toArray());
    const { connection: ___, ...returned } = upstream.headers;
    response.writeHead(upstream.statusCode ?? 502, returned);
    if (fault === undefined) return response.end(bytes);
    if (fault === 'lost response' || bytes.length === 0) return response.destroy();
    return response.write(bytes.subarray(0, bytes.length >> 1), () => response.destroy());
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }
}
