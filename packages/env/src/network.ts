/**
 * The network port: byte streams over TCP or TLS, and HTTP/1.1 requests that arrive on the same listening port.
 */

export interface TlsMaterial {
  /** PEM bytes. */
  readonly ca: Uint8Array | undefined;
  readonly cert: Uint8Array | undefined;
  readonly key: Uint8Array | undefined;
}

/** TLS material as PEM bytes or PEM strings. */
export type TlsTexts = { readonly [Part in keyof TlsMaterial]: TlsMaterial[Part] | string };

/** The periods in which a server's certificates are valid, in milliseconds since the Unix epoch. */
export interface CertificateValidity {
  /** The latest start of any certificate in the server's chain. */
  readonly notBeforeMs: number;
  /** The earliest expiry of any certificate in the server's chain. */
  readonly notAfterMs: number;
  /** The expiry of the CA that issued the chain, or of the CA that lasts longest if the issuer is not among them. */
  readonly caNotAfterMs: number;
}

/** The names in the verified certificate of a peer. */
export interface PeerNames {
  /** The common name. Undefined without TLS or without a certificate. */
  readonly peerCommonName: string | undefined;
  /** The subject alternative names (DNS names, IP addresses, URIs and email addresses), without their type. */
  readonly peerAltNames?: readonly string[] | undefined;
}

export interface TlsOptions {
  /** Read again for every new connection, so that replaced certificates take effect; may return a cached value. */
  readonly material: () => TlsTexts;
  /** Server only: require a client certificate signed by `ca` (mutual TLS). */
  readonly requireClientCertificate?: boolean;
  /** Server only: request a client certificate, but also admit clients without a valid one, who then have no names. */
  readonly requestClientCertificate?: boolean;
  /** Client: the name to verify, when it is not the host. */
  readonly serverName?: string;
  /** The ALPN protocols to offer or accept. A server selects the first of its own that the client offers. */
  readonly alpn?: readonly string[];
}

/** Called in the order of events; never after `closed`, which comes exactly once. */
export interface SocketEvents {
  /** Bytes in order, a plain Uint8Array. The chunk is owned by the receiver; views keep it alive. */
  data(chunk: Uint8Array): void;
  /** `bufferedBytes` fell to zero. A write that the kernel takes at once need not cause it. */
  drained?(): void;
  /** Called when the peer half-closes the connection. If this callback is absent, the local side is closed too. */
  ended?(): void;
  /** Called when both directions are closed. `error` is undefined after an orderly close. */
  closed(error: Error | undefined): void;
}

/** `cluster` is traffic between stores and PD members. */
export type ConnectionRole = 'client' | 'cluster';

export interface Socket extends PeerNames {
  /** `host:port` of the peer. */
  readonly peerAddress: string;
  /** The negotiated ALPN protocol, `undefined` on plain TCP. */
  readonly alpnProtocol: string | undefined;
  /** Bytes passed to `write` that the kernel has not accepted yet. */
  readonly bufferedBytes: number;
  /** The receiver of the socket must call this once, synchronously. */
  attach(events: SocketEvents): void;
  /**
   * Queues bytes in order. They are borrowed until `done` runs. It runs exactly once, possibly before this method
   * returns, and also if the bytes are dropped.
   */
  write(bytes: Uint8Array, done?: () => void): void;
  /** Reports a request on an accepted connection. It determines which connections are closed first at the limit. */
  usedBy?(role: ConnectionRole): void;
  /** Stops and restarts `data`: backpressure on the peer. */
  pause(): void;
  resume(): void;
  /** Sends what is queued, then closes our direction. */
  end(): void;
  /** Destroys the socket unless it has closed within `limitMs`. Only sockets that keep a process alive need it. */
  linger?(limitMs: number): void;
  /** Closes the connection immediately and discards queued bytes. */
  destroy(): void;
}

export interface HttpRequest extends PeerNames {
  readonly method: string;
  /** Path with query, as sent. */
  readonly target: string;
  /** Lower-case names; repeated headers are joined by ", ". */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  readonly peerAddress: string;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string;
}

export type HttpHandler = (request: HttpRequest) => HttpResponse | Promise<HttpResponse>;

export interface ListenOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  readonly tls?: TlsOptions;
  /**
   * Receives each connection that is not HTTP/1.1, as determined by ALPN or by its first bytes. It is called once those
   * bytes have arrived, so the client must send first. A client that sends nothing for 10 s is dropped.
   */
  readonly onSocket?: (socket: Socket) => void;
  /** Serves HTTP/1.1 requests on the same port; absent: such connections go to `onSocket` too. */
  readonly onHttpRequest?: HttpHandler;
  /** Maximum size of an HTTP/1.1 request body. A larger one gets status 413. Default 16 MiB. */
  readonly maxHttpBodyBytes?: number;
  /** Lowers the limit of accepted connections, which all ports share. At the limit, idle connections are closed. */
  readonly connectionsMax?: number | undefined;
}

export interface Listener {
  readonly port: number;
  /**
   * Stops accepting and closes idle HTTP/1.1 connections. Others stay open until their owners close them. Idempotent.
   */
  close(): Promise<void>;
}

export interface ConnectOptions {
  readonly host: string;
  readonly port: number;
  readonly tls?: TlsOptions;
  /** The connection will carry a token. Without TLS, a real network then connects only to loopback (`EPLAINTEXT`). */
  readonly hasToken?: boolean;
  /** The timeout for connecting, including the TLS handshake but not the name lookup. Default 10 s. */
  readonly timeoutMs?: number;
  /** Cancels an attempt that is waiting for the peer. It has no effect on an established connection. */
  readonly signal?: AbortSignal;
}

export interface Network {
  /** Rejects with a `NetworkError`, as `connect` and `request` do. The errno is `EADDRINUSE` if the port is in use. */
  listen(options: ListenOptions): Promise<Listener>;
  connect(options: ConnectOptions): Promise<Socket>;
  /** Plain HTTP/1.1 request to `http://` or `https://`; for tools and tests. */
  request(url: string, init?: HttpClientRequest): Promise<HttpResponse & { readonly body: Uint8Array }>;
  /** Returns why the servers are unreachable at the moment, if the network knows. Errors of timeouts include it. */
  describeOutage?(): string | undefined;
}

export interface HttpClientRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string;
  readonly tls?: TlsOptions;
  readonly timeoutMs?: number;
}
