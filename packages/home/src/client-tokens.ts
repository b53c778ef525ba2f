// The lasting tokens by which clients of an HTTP server prove who they are. A file in the home has their
// names by the SHA-256 of the token, in base64url.

import { createHash } from 'node:crypto'
import { readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { CliError, usageError } from '@myelin/command'
import { generateToken } from '@myelin/command/owner-token'
import { agentNameRule, readAgentName } from '@myelin/identity'
import { lockBeside } from '@myelin/storage'

type Digests = Readonly<Record<string, string>>

/** Its methods throw `CLI_INPUT` if the file cannot be read. */
export class ClientTokens {
  readonly path: string
  readonly #command: string
  #digests: Digests | undefined
  #changedMs = -1

  /** `command` gives out these tokens. */
  constructor(path: string, command: string) {
    this.path = path
    this.#command = command
  }

  /** Returns a new token for a client. Its earlier tokens become invalid. */
  issue(written: string): string {
    const name = requireName(written)
    using _lock = this.#lock()
    const token = generateToken()
    this.#write({ ...withoutName(this.#read() ?? {}, name), [digestOf(token)]: name })
    return token
  }

  /** Returns false if the client has no token. */
  revoke(written: string): boolean {
    const name = requireName(written)
    if (this.#read() === undefined) return false
    using _lock = this.#lock()
    const before = this.#read() ?? {}
    if (!Object.values(before).includes(name)) return false
    this.#write(withoutName(before, name))
    return true
  }

  /** Undefined before the first token. */
  names(): string[] | undefined {
    const digests = this.#read()
    return digests && Object.values(digests)
  }

  /** Reads the file again after a change, so a revoked token is refused at once. */
  nameOf(token: string): string | undefined {
    const changedMs = statSync(this.path, { throwIfNoEntry: false })?.mtimeMs ?? 0
    if (changedMs !== this.#changedMs) this.#digests = this.#read()
    this.#changedMs = changedMs
    const [digests = {}, digest] = [this.#digests, digestOf(token)]
    return Object.hasOwn(digests, digest) ? digests[digest] : undefined
  }

  /** A token that is given out at the same moment could undo a revocation. */
  #lock(): Disposable {
    const message = `another process is changing ${this.path}; try again`
    return lockBeside(this.path, (cause) => new CliError('CLI_HOME', message, { cause }))
  }

  #read(): Digests | undefined {
    if (statSync(this.path, { throwIfNoEntry: false }) === undefined) return undefined
    try {
      return JSON.parse(readFileSync(this.path, 'utf8')) as Digests
    } catch (cause) {
      const message = `${this.path} cannot be read; delete it, and give out new tokens with "${this.#command}"`
      throw new CliError('CLI_INPUT', message, { cause })
    }
  }

  #write(digests: Digests): void {
    writeFileSync(`${this.path}.new`, JSON.stringify(digests), { mode: 0o600, flush: true })
    renameSync(`${this.path}.new`, this.path)
  }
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
