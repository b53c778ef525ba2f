// The variables that a service needs to run with the cryptography of the command that installs it.

import { resolve } from 'node:path'

type Environment = Readonly<Record<string, string | undefined>>

const cryptoOption = /^--(?:(?:enable|force)-fips|openssl-(?:shared-)?config|secure-heap(?:-min)?)$/

/** The other words of NODE_OPTIONS belong to the shell of the call, and could run other code. */
export function cryptoEnvironment(environment: Environment): Record<string, string> {
  const words = (environment.NODE_OPTIONS?.match(/(?:[^ "]|"(?:\\.|[^"\\])*")+/g) ?? []).map(
    (word) =>
      word.replace(/"((?:\\.|[^"\\])*)"/g, (_, inner: string) => inner.replace(/\\(.)/g, '$1')),
  )
  const kept = words.flatMap((word, at) => {
    const [written = '', joined] = word.split(/=(.*)/)
    const name = written.replaceAll('_', '-')
    if (!cryptoOption.test(name)) return []
    if (/fips|shared/.test(name)) return [name]
    const value = joined ?? words[at + 1] ?? ''
    const whole = `${name}=${name === '--openssl-config' ? resolve(value) : value}`
    return [/[ "]/.test(whole) ? JSON.stringify(whole) : whole]
  })
  const { OPENSSL_CONF, OPENSSL_MODULES } = environment
  return {
    ...(kept.length > 0 && { NODE_OPTIONS: kept.join(' ') }),
    ...(OPENSSL_CONF && { OPENSSL_CONF: resolve(OPENSSL_CONF) }),
    ...(OPENSSL_MODULES && { OPENSSL_MODULES: resolve(OPENSSL_MODULES) }),
  }
}
