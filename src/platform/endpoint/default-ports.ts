/** Where a monitor listens for peers and clients of Redis Sentinel, unless its configuration names another port. */
export const RESP_PORT = 26379;

/** Where it listens for HTTP. */
export const HTTP_PORT = 8379;
