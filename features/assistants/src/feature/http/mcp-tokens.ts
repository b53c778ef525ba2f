// The tokens of assistants that connect over HTTP. A token stands for one assistant. Only its hash is
// stored, so it can be shown once. The port is stored too, because clients have it in their settings.

import { createHash } from 'node:crypto'
import {
  base64urlEncode,
  type Clock,
  describeError,
  MyelinError,
  type Random,
  type Store,
  utf8Encode,
} from '@myelin/base'

/** The assistant that a token stands for. */
export interface McpNewcomer {
  readonly name: string
  readonly client: string
  readonly project: string
}

export interface McpToken extends McpNewcomer {
  readonly hash: string
  readonly createdMs: number
}

interface TokenDocument {
  readonly version: 1
  readonly port: number
  readonly tokens: readonly McpToken[]
}

const tokensMax = 1000
const empty: TokenDocument = { version: 1, port: 0, tokens: [] }

interface TokenParts {
  readonly store: Store
  /** The name of the document in the store. */
  readonly name: string
  readonly clock: Clock
  readonly random: Random
}

export class McpTokens {
  readonly #parts: TokenParts
  #document: TokenDocument

  private constructor(parts: TokenParts, document: TokenDocument) {
    this.#parts = parts
    this.#document = document
  }

  /** Throws `GATEWAY_TOKENS` if the file is damaged. */
  static async open(parts: TokenParts): Promise<McpTokens> {
    const bytes = await parts.store.get(parts.name)
    return new McpTokens(parts, bytes === undefined ? empty : read(bytes, parts.name))
  }

  /** The port that clients know; 0 if there is none. */
  get port(): number {
    return this.#document.port
  }

  list(): readonly McpToken[] {
    return this.#document.tokens
  }

  /** Replaces an earlier token of the same name, which ends with that. */
  async issue(newcomer: McpNewcomer, port: number): Promise<string> {
    const { clock, random } = this.#parts
    const secret = `myelin-mcp-${base64urlEncode(random.fill(new Uint8Array(32)))}`
    const others = this.list().filter(({ name }) => name !== newcomer.name)
    if (others.length >= tokensMax) {
      const message = `there are ${tokensMax} tokens; remove one with: myelin mcp token --name NAME --remove`
      throw new MyelinError('GATEWAY_TOKENS', message, { kind: 'usage' })
    }
    const token = { ...newcomer, hash: hashOf(secret), createdMs: clock.wallMs() }
    await this.#save({ version: 1, port, tokens: [...others, token] })
    return secret
  }

  /** Returns false if there is no token of this name. */
  async remove(name: string): Promise<boolean> {
    const tokens = this.list().filter((one) => one.name !== name)
    if (tokens.length === this.list().length) return false
    if (tokens.length > 0) await this.#save({ ...this.#document, tokens })
    else {
      await this.#parts.store.delete(this.#parts.name)
      this.#document = empty
    }
    return true
  }

  find(secret: string): McpToken | undefined {
    const hash = hashOf(secret)
    return this.list().find((one) => one.hash === hash)
  }

  async #save(document: TokenDocument): Promise<void> {
    await this.#parts.store.put(this.#parts.name, utf8Encode(`${JSON.stringify(document)}\n`))
    this.#document = document
  }
}

function read(bytes: Uint8Array, name: string): TokenDocument {
  try {
    const document = JSON.parse(new TextDecoder().decode(bytes)) as TokenDocument
    if (document.version === 1 && Array.isArray(document.tokens)) return document
    throw new Error(`version ${document.version}`)
  } catch (cause) {
    const message = `${name} in the home cannot be read (${describeError(cause)}); remove it and create the tokens again`
    throw new MyelinError('GATEWAY_TOKENS', message, { kind: 'usage', cause })
  }
}

function hashOf(secret: string): string {
  return createHash('sha256').update(secret).digest('hex')
}
