// The proxy for the requests of an HTTP client, with and without TLS.

import { chooseProxy, type ProxyChoice } from '../proxy/proxy-choice.ts'
import type { HttpRules } from './http-rules.ts'

/** Reads the environment. Throws `TRANSPORT_OPTION` for wrong options of the proxy. */
export function httpProxies(
  { proxy: given = {} }: HttpRules,
  followsFetch: boolean,
): Record<'plain' | 'tls', ProxyChoice | undefined> {
  const own = chooseProxy(given)
  const { env, execArgv } = process
  const isSwitchedOn =
    env.NODE_USE_ENV_PROXY === '1' || /--use-env-proxy\b/.test(`${execArgv} ${env.NODE_OPTIONS}`)
  if (!followsFetch || !isSwitchedOn || own?.isFallback === false || given.useEnvironment === false)
    return { plain: own, tls: own }
  const ofFetch = (...names: string[]): ProxyChoice | undefined => {
    const source = names.find((name) => env[name])
    const url = source && env[source]?.replace(/^(http:\/\/(?:.*@)?[^:@/]+)\/?$/, '$1:80')
    const found = chooseProxy({ bypass: given.bypass }, { ...env, https_proxy: url })
    return source && found ? { ...found, source, isFallback: false } : own
  }
  const plain = ['http_proxy', 'HTTP_PROXY']
  return { plain: ofFetch(...plain), tls: ofFetch('https_proxy', 'HTTPS_PROXY', ...plain) }
}
