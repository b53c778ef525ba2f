// The variables that a command gives to a process that its agent starts.

import { usageError } from '../errors.ts'
import type { Environment } from './process-groups.ts'

/** What programs need to start, and clients of MCP pass too. */
export const inherited: readonly string[] = (
  process.platform === 'win32'
    ? 'APPDATA HOMEDRIVE HOMEPATH LOCALAPPDATA PATH PATHEXT PROGRAMFILES SYSTEMDRIVE SYSTEMROOT TEMP USERNAME USERPROFILE'
    : 'HOME LANG LOGNAME PATH SHELL TERM TMPDIR USER'
).split(' ')

/** Without these, a server may reach nothing, or reach it in another way than its owner expects. */
export const forNetworks: RegExp =
  /^(?:(?:HTTPS?|ALL)_PROXY|NODE_EXTRA_CA_CERTS|SSL_CERT_(?:FILE|DIR)|REQUESTS_CA_BUNDLE)$/i

/** Errors quote no value, and no name that may be a misplaced one. */
export function variableOf(written: string, own: Environment): [string, string] {
  const [, name, given] = /^([A-Za-z_]\w*)(?:=(.*))?$/s.exec(written) ?? []
  if (name === undefined) throw usageError('write --env as NAME or NAME=VALUE')
  if (/^MYELIN_/i.test(name)) throw usageError('a shared server gets no variable of Myelin')
  const value = given ?? own[name]
  if (value !== undefined) return [name, value]
  throw usageError(`${/^[A-Z_]+$/.test(name) ? name : 'a variable that you name'} is not set`)
}
