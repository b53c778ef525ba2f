// Join tokens let new agents in. The issuer gives the text to the new agent in some other way. It
// contains the issuer's id, static key and addresses, and a secret that can be used once. The
// issuer stores only the secret's hash. The text is `myelin-join-` and base64url of
//
//   version(1) · agent(32) · staticKey(32) · expiresMs(u64) · secret(32) · addressCount(u8)
//   · {length(u16) · address} · checksum(4, of SHA-256 over all before)
//
// A token of version 1 is for its issuer only. With version 2, the issuer also introduces the new
// agent to the others of its swarm.
//
// If a role of the token has a counterpart (default-roles.ts), the secret begins with "myelin" and
// one byte with a bit for each. So it cannot be changed, and every version can read the token.

import {
  type ByteReader,
  ByteWriter,
  err,
  hexDecode,
  hexEncode,
  ok,
  type Random,
  type Result,
  type Store,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { concealFields, sha256 } from '@myelin/crypto'
import { type AgentId, agentIdOf, publicKeyOf } from '../agent-id.ts'
import { IdentityError } from '../errors.ts'
import {
  addressBytesMax,
  recordAddressesMax,
  rolesPerAgentMax,
  tokenLifetimeMs,
  tokenSecretBytes,
  tokensOpenMax,
} from '../limits.ts'
import { type DocumentForm, SharedDocument } from '../shared-document.ts'
import { counterparts } from './default-roles.ts'
import { decodeTokenText, encodeTokenText, type TokenTextFault } from './token-text.ts'

/** The content of a join token. */
export interface JoinToken {
  /** The agent that the new agent joins. */
  readonly issuer: AgentId
  /** The issuer's static X25519 key. */
  readonly staticKey: Uint8Array
  /** When the token expires, as Unix time in ms. */
  readonly expiresMs: number
  /** 32 bytes, at least 25 of them random, which prove that the new agent has the token. */
  readonly secret: Uint8Array
  /** The multiaddrs of the issuer. */
  readonly addresses: readonly string[]
  /** True if the issuer introduces the new agent to all others that have joined in this way. */
  readonly isSwarm?: boolean
  /** The roles that the issuer needs for those of the token to be of use. They are read from the secret. */
  readonly issuerRoles?: readonly string[]
}

/** Why a text is no join token. */
export type JoinTokenFault = TokenTextFault | 'token_version' | 'token_malformed'
/** Why a join token cannot be used. */
export type RedeemFault = 'token_unknown' | 'token_expired'

const textPrefix = 'myelin-join-'
const tokenVersion = 1
const swarmVersion = 2
const idDigits = 16
const counterpartMark = utf8Encode('myelin')

/** Returns the text of a token. */
export function encodeJoinToken(token: JoinToken): string {
  const writer = new ByteWriter(256)
  writer
    .u8(token.isSwarm === true ? swarmVersion : tokenVersion)
    .put(publicKeyOf(token.issuer))
    .put(token.staticKey)
    .u53(token.expiresMs)
    .put(token.secret)
  const addresses = token.addresses.slice(0, recordAddressesMax)
  writer.u8(addresses.length)
  for (const address of addresses) writer.bytes16(utf8Encode(address))
  return encodeTokenText(textPrefix, writer.view())
}

/** Reads the text of a token. */
export function decodeJoinToken(text: string): Result<JoinToken, JoinTokenFault> {
  const body = decodeTokenText(textPrefix, text)
  return body.ok ? decodeBody(body.value) : body
}

function decodeBody(reader: ByteReader): Result<JoinToken, JoinTokenFault> {
  const version = reader.u8()
  if (version !== tokenVersion && version !== swarmVersion) return err('token_version')
  const issuer = reader.take(32)
  const staticKey = reader.take(32).slice()
  const expiresMs = reader.u53()
  const secret = reader.take(tokenSecretBytes).slice()
  const count = reader.u8()
  if (count > recordAddressesMax) return err('token_malformed')
  const addresses: string[] = []
  for (let i = 0; i < count; i += 1) {
    const address = utf8Decode(reader.bytes16(addressBytesMax))
    if (address === undefined) return err('token_malformed')
    addresses.push(address)
  }
  if (!reader.isComplete) return err('token_malformed')
  const swarm = version === swarmVersion ? { isSwarm: true } : {}
  const token = { issuer: agentIdOf(issuer), staticKey, expiresMs, secret, addresses, ...swarm }
  return ok(concealFields({ ...token, ...issuerRolesOf(secret) }, 'secret'))
}

function issuerRolesOf(secret: Uint8Array): Pick<JoinToken, 'issuerRoles'> {
  if (!counterpartMark.every((byte, at) => secret[at] === byte)) return {}
  const bits = secret[counterpartMark.length] as number
  const issuerRoles = counterparts.flatMap(([, role], bit) => ((bits >> bit) & 1 ? role : []))
  return issuerRoles.length > 0 ? { issuerRoles } : {}
}

export function newJoinSecret(random: Random, roles: readonly string[]): Uint8Array {
  const secret = random.fill(new Uint8Array(tokenSecretBytes))
  const bits = counterparts.reduce((all, [role], bit) => all | (+roles.includes(role) << bit), 0)
  if (bits !== 0) secret.set([...counterpartMark, bits])
  return secret
}

/** The rights that a token gives. */
export interface TokenRights {
  readonly roles: readonly string[]
  readonly isSwarm?: boolean
}

/** The rights of a token that has been used. */
export interface Redeemed extends TokenRights {
  /** Resolves when the use is on disk. */
  readonly durable: Promise<void>
}

interface OpenToken extends TokenRights {
  readonly expiresMs: number
}

/** An unused token, without its secret. */
interface ListedToken extends OpenToken {
  readonly id: string
}

/** Options of `JoinTokenBook.issue`. */
export interface IssueOptions {
  readonly issuer: AgentId
  readonly staticKey: Uint8Array
  readonly addresses: readonly string[]
  readonly roles: readonly string[]
  /** The present time, as Unix time in ms. */
  readonly nowMs: number
  /** How long the token is valid, in ms; one day by default. */
  readonly lifetimeMs?: number
  /** Whether to introduce the new agent to all others that have joined in this way. */
  readonly isSwarm?: boolean
  readonly random: Random
}

const form: DocumentForm<string, OpenToken> = {
  path: 'join-tokens.json',
  decode: (value) => parseOpenTokens(value),
  encode: (entries) => Object.fromEntries(entries),
}

/**
 * The issuer's list of unused tokens, by the hash of their secret. Several processes of an agent
 * can share it.
 */
export class JoinTokenBook {
  readonly #document: SharedDocument<string, OpenToken>

  private constructor(document: SharedDocument<string, OpenToken>) {
    this.#document = document
  }

  /** Opens the list. Throws if the file is damaged. */
  static async open(store: Store): Promise<JoinTokenBook> {
    return new JoinTokenBook(await SharedDocument.open(store, form))
  }

  /** The id under which `list` shows a token. It is no secret. Undefined if the text is no token. */
  static idOf(text: string): string | undefined {
    const token = decodeJoinToken(text.trim())
    return token.ok ? idOf(hexEncode(sha256(token.value.secret))) : undefined
  }

  /** The number of unused tokens. */
  get openCount(): number {
    return this.#document.entries.size
  }

  /**
   * Creates a token. Resolves with its text when it is on disk. Throws `IDENTITY_TOKEN` if a limit
   * is exceeded.
   */
  async issue(options: IssueOptions): Promise<string> {
    this.#document.refresh()
    this.#dropExpired(options.nowMs)
    if (this.openCount >= tokensOpenMax) {
      throw new IdentityError(
        'IDENTITY_TOKEN',
        `there are ${tokensOpenMax} unused join tokens, which is the maximum; wait until some expire`,
        { kind: 'usage' },
      )
    }
    if (options.roles.length > rolesPerAgentMax) {
      throw new IdentityError(
        'IDENTITY_TOKEN',
        `a join token can give at most ${rolesPerAgentMax} roles`,
        {
          kind: 'usage',
        },
      )
    }
    const tooLong = options.addresses.find(
      (address) => utf8Encode(address).length > addressBytesMax,
    )
    if (tooLong !== undefined) {
      throw new IdentityError(
        'IDENTITY_TOKEN',
        `an address can have at most ${addressBytesMax} bytes: ${tooLong.slice(0, 64)}…`,
        { kind: 'usage' },
      )
    }
    const secret = newJoinSecret(options.random, options.roles)
    const expiresMs = Math.floor(options.nowMs) + (options.lifetimeMs ?? tokenLifetimeMs)
    const { issuer, staticKey, addresses, roles, isSwarm = false } = options
    const token = { roles, expiresMs, ...(isSwarm && { isSwarm }) }
    await this.#document.put(hexEncode(sha256(secret)), token)
    return encodeJoinToken({ issuer, staticKey, expiresMs, secret, addresses, isSwarm })
  }

  /** The tokens that can still be used, in the order in which they expire. */
  list(nowMs: number): ListedToken[] {
    this.#document.refresh()
    return [...this.#document.entries]
      .filter(([, { expiresMs }]) => nowMs < expiresMs)
      .map(([hash, token]) => ({ id: idOf(hash), ...token }))
      .sort((one, other) => one.expiresMs - other.expiresMs)
  }

  /** Takes the id or the text of a token. Resolves when that is on disk, with false if no unused one matches. */
  async withdraw(idOrText: string): Promise<boolean> {
    const id = JoinTokenBook.idOf(idOrText) ?? idOrText
    this.#document.refresh()
    const hash = [...this.#document.entries.keys()].find((one) => idOf(one) === id)
    if (hash === undefined) return false
    const removal = this.#document.remove(hash)
    await removal.durable
    return removal.wasThere
  }

  /** Returns the rights that a token would give, without using it. */
  look(secret: Uint8Array, nowMs: number): Result<TokenRights, RedeemFault> {
    const token = this.#find(hexEncode(sha256(secret)))
    if (token === undefined) return err('token_unknown')
    return nowMs >= token.expiresMs ? err('token_expired') : ok(rightsOf(token))
  }

  /**
   * Uses a token. It is looked up by its hash, so the timing reveals nothing about the secret. The
   * token is used at once, for other processes too. The returned `durable` resolves when this is on
   * disk.
   */
  redeem(secret: Uint8Array, nowMs: number): Result<Redeemed, RedeemFault> {
    const hash = hexEncode(sha256(secret))
    const token = this.#find(hash)
    if (token === undefined) return err('token_unknown')
    const { wasThere, durable } = this.#document.remove(hash)
    if (!wasThere) return err('token_unknown')
    if (nowMs >= token.expiresMs) {
      durable.catch(() => {})
      return err('token_expired')
    }
    return ok({ ...rightsOf(token), durable })
  }

  #dropExpired(nowMs: number): void {
    // A token that stays in the file has no effect, because it has expired there too.
    for (const [hash, token] of [...this.#document.entries])
      if (nowMs >= token.expiresMs) this.#document.remove(hash).durable.catch(() => {})
  }

  /**
   * Another process may have created it a moment ago. If the disk cannot be read, the known state
   * is used.
   */
  #find(hash: string): OpenToken | undefined {
    try {
      this.#document.refresh()
    } catch {
      // The use is confirmed only when it is on disk.
    }
    return this.#document.entries.get(hash)
  }
}

function idOf(hash: string): string {
  return hexEncode(sha256(hexDecode(hash) as Uint8Array)).slice(0, idDigits)
}

function rightsOf({ roles, isSwarm = false }: OpenToken): TokenRights {
  return { roles, ...(isSwarm && { isSwarm }) }
}

/** A damaged list is an error, because it could make used tokens valid again. */
function parseOpenTokens(value: unknown): Map<string, OpenToken> {
  const entries = typeof value === 'object' && value !== null ? Object.entries(value) : undefined
  if (entries === undefined || entries.length > tokensOpenMax || !entries.every(isOpenEntry)) {
    const message = `${form.path} is damaged; delete it to cancel all unused join tokens`
    throw new IdentityError('IDENTITY_TOKEN', message, { kind: 'usage' })
  }
  return new Map(entries)
}

function isOpenEntry([hash, token]: [string, unknown]): boolean {
  if (!/^[0-9a-f]{64}$/.test(hash) || typeof token !== 'object' || token === null) return false
  const { roles, expiresMs, isSwarm } = token as Record<string, unknown>
  return (
    Array.isArray(roles) &&
    roles.every((role) => typeof role === 'string') &&
    (isSwarm === undefined || isSwarm === true) &&
    typeof expiresMs === 'number'
  )
}
