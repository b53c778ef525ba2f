// The tokens by which A2A clients prove who they are. The home keeps only their digests.

import { createHash } from 'node:crypto'
import { readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import { CliError, usageError } from '@myelin/command'
import { bearerOf, generateToken } from '@myelin/command/owner-token'
import { agentNameRule, readAgentName } from '@myelin/identity'
import { lockBeside } from '@myelin/storage'

/** Names of clients by the digests of their tokens. */
type Digests = Readonly<Record<string, string>>

const fileName = 'a2a-tokens.json'

/** Returns a new token for a client. Its earlier tokens become invalid. */
export function issueToken(home: string, written: string): string {
  const name = requireName(written)
  using _lock = lockTokens(home)
  const token = generateToken()
  writeDigests(home, { ...withoutName(readDigests(home) ?? {}, name), [digestOf(token)]: name })
  return token
}

/** Returns false if the client has no token. */
export function revokeToken(home: string, written: string): boolean {
  const name = requireName(written)
  if (readDigests(home) === undefined) return false
  using _lock = lockTokens(home)
  const before = readDigests(home) ?? {}
  const after = withoutName(before, name)
  if (Object.keys(after).length === Object.keys(before).length) return false
  writeDigests(home, after)
  return true
}

/** Undefined before the first token. Throws `CLI_INPUT` if their file cannot be read. */
export function countTokens(home: string): number | undefined {
  const digests = readDigests(home)
  return digests === undefined ? undefined : Object.keys(digests).length
}

export class CallerTokens {
  readonly #home: string
  #digests: Digests | undefined
  #changedMs = -1

  constructor(home: string) {
    this.#home = home
  }

  /** Names the client of a request by its certificate or its token. */
  callerOf(request: IncomingMessage): string | undefined {
    const socket = request.socket as Partial<TLSSocket>
    const subject = socket.authorized ? socket.getPeerCertificate?.().subject : undefined
    if (typeof subject?.CN === 'string') return readAgentName(subject.CN)
    const digests = this.#current() ?? {}
    const digest = digestOf(bearerOf(request.headers.authorization))
    return Object.hasOwn(digests, digest) ? digests[digest] : undefined
  }

  /** Reads the file again after a change, so a revoked token is refused at once. */
  #current(): Digests | undefined {
    const changedMs = statSync(join(this.#home, fileName), { throwIfNoEntry: false })?.mtimeMs ?? 0
    if (changedMs !== this.#changedMs) this.#digests = readDigests(this.#home)
    this.#changedMs = changedMs
    return this.#digests
  }
}

/** A token that is given out at the same moment could undo a revocation. */
function lockTokens(home: string): Disposable {
  const message = `another process is changing ${fileName} in ${home}; try again`
  return lockBeside(join(home, fileName), (cause) => new CliError('CLI_HOME', message, { cause }))
}

function readDigests(home: string): Digests | undefined {
  const path = join(home, fileName)
  if (statSync(path, { throwIfNoEntry: false }) === undefined) return undefined
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as Digests
  } catch (cause) {
    const message = `${path} cannot be read; delete it, and give out new tokens with "myelin a2a token"`
    throw new CliError('CLI_INPUT', message, { cause })
  }
}

function writeDigests(home: string, digests: Digests): void {
  const path = join(home, fileName)
  writeFileSync(`${path}.new`, JSON.stringify(digests), { mode: 0o600 })
  renameSync(`${path}.new`, path)
}

function withoutName(digests: Digests, name: string): Digests {
  return Object.fromEntries(Object.entries(digests).filter(([, one]) => one !== name))
}

function digestOf(token: string): string {
  return createHash('sha256').update(token).digest('base64url')
}

function requireName(written: string): string {
  const name = readAgentName(written)
  if (name !== undefined) return name
  throw usageError(`${JSON.stringify(written.slice(0, 80))} is not a name; ${agentNameRule}`)
}
