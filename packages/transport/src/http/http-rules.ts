// What an agent or a command demands of all its HTTP requests.

import type { ProxyOptions } from '../proxy/proxy-choice.ts'

/**
 * How HTTP requests leave. With `proxy.url`, only the hosts in `proxy.bypass` are called directly.
 * The proxy of the environment is used where no direct connection opens.
 */
export interface HttpRules {
  readonly proxy?: ProxyOptions | undefined
  /** The oldest TLS version that is accepted; 1.2 by default. */
  readonly versionMin?: '1.2' | '1.3' | undefined
  /** The accepted cipher suites, instead of those of Node.js. */
  readonly suites?: readonly string[] | undefined
  /** Returns the trusted authorities in PEM, instead of public ones, for clients that name none. */
  readonly authorities?: (() => readonly string[]) | undefined
}
