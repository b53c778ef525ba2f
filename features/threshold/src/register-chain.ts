// The log of a replicated register, as values of the members' PBFT cluster. It is a hash chain:
//
//   head         the name of the last block; one compare-and-set of it commits a transaction
//   INDEX-HASH   a block: the name of the one before, a nonce, and rows of the register
//
// The blocks of a transaction share an index. A snapshot begins with a block that has none before it,
// and all blocks with a lower index are then deleted. The methods throw `Refusal`.

import type { LogAppend, LogPage, LogRead } from '@myelin/authority/members'
import {
  describeError,
  hexEncode,
  type Logger,
  type Random,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import type { AgentCluster } from '@myelin/cluster/feature'
import { blockName } from './forms.ts'
import { digestOf } from './judge-certificate.ts'
import { deletesAtOnceMax, indexesSkipped, pageBlocksMax, pageBytesMax } from './limits.ts'
import { insist, Refusal } from './refusal.ts'

export interface ChainParts {
  readonly cluster: Pick<AgentCluster, 'get' | 'put' | 'delete' | 'list'>
  /** The id of the authority. */
  readonly authority: string
  readonly random: Random
  readonly logger: Logger
}

interface Block {
  readonly previous: string | undefined
  readonly rows: string
}

export class RegisterChain {
  readonly #parts: ChainParts
  readonly #prefix: string

  constructor(parts: ChainParts) {
    this.#parts = parts
    this.#prefix = `myelin/authority/${parts.authority}/`
  }

  /** `name` is undefined if the cluster has no register. */
  async head(isLocal: boolean): Promise<{ name: string | undefined; revision: number }> {
    const found = await this.#parts.cluster.get(`${this.#prefix}head`, { isLocal })
    return { name: found && (utf8Decode(found.value) ?? ''), revision: found?.revision ?? 0 }
  }

  /** Returns blocks from the head backwards, down to `after` or to a snapshot. */
  async read({ after, from, isLocal }: LogRead): Promise<Omit<LogPage, 'keys'>> {
    const head = from ?? (await this.head(isLocal)).name
    // A member that has just started may lack the last writes.
    if (isLocal && from === undefined && indexOf(head) <= indexOf(after))
      return { blocks: [], isSnapshot: false }
    insist(head !== undefined, 'register_missing')
    const blocks: string[] = []
    let bytes = 0
    for (let name = head; name !== after; ) {
      if (blocks.length >= pageBlocksMax || bytes >= pageBytesMax)
        return { head, blocks, isSnapshot: false, next: name }
      insist(blockName.accepts(name), 'register_damaged')
      insist(indexOf(name) > indexOf(after), 'register_diverged')
      const { previous, rows } = await this.#block(name)
      blocks.push(rows)
      bytes += rows.length
      if (previous === undefined) return { head, blocks, isSnapshot: true }
      name = previous
    }
    return { head, blocks, isSnapshot: false }
  }

  /** Resolves with the name of the block, or with undefined if the head is no longer `after`. */
  async append(wanted: LogAppend): Promise<string | undefined> {
    const { after, previous, block, overwrites } = wanted
    const index = indexOf(after) + (overwrites ? indexesSkipped : 1)
    // Two members can make the same change, and only one of them may take the commit for its own.
    const nonce = hexEncode(this.#parts.random.fill(new Uint8Array(16)))
    const bytes = utf8Encode(`${previous ?? '-'} ${nonce}\n${block}`)
    const name = `${index}-${digestOf(bytes)}`
    const head = await this.head(!overwrites)
    const mayFollow = overwrites || head.name === after
    if (mayFollow) await this.#parts.cluster.put(this.#prefix + name, bytes)
    if (mayFollow && (!wanted.isLast || (await this.#commit(name, head.revision)))) return name
    await this.#discard(mayFollow ? name : previous, index)
    return undefined
  }

  /** Deletes the blocks of an earlier call of `append` that was not the last. */
  async abandon({ after, previous, overwrites }: LogAppend): Promise<void> {
    await this.#discard(previous, indexOf(after) + (overwrites ? indexesSkipped : 1))
  }

  async #commit(name: string, revision: number): Promise<boolean> {
    const { cluster, logger } = this.#parts
    const { isDone } = await cluster.put(`${this.#prefix}head`, utf8Encode(name), { if: revision })
    if (isDone)
      this.#compact(name).catch((error: unknown) =>
        logger.log('warn', 'threshold-compaction-failed', { error: describeError(error) }),
      )
    return isDone
  }

  /** A block with a lower index than a committed one can never be committed later. */
  async #compact(head: string): Promise<void> {
    const index = indexOf(head)
    const { previous } = await this.#blocksAt(head, index)
    if (previous !== undefined) return
    const keys = await this.#parts.cluster.list(this.#prefix)
    const names = keys.map((key) => key.slice(this.#prefix.length))
    await this.#delete(names.filter((name) => blockName.accepts(name) && indexOf(name) < index))
  }

  /** What is left after a failure goes with the next snapshot. */
  async #discard(last: string | undefined, index: number): Promise<void> {
    await this.#blocksAt(last, index)
      .then(({ names }) => this.#delete(names))
      .catch(() => {})
  }

  /** Returns the blocks of one transaction, and the name of the block before them. */
  async #blocksAt(
    last: string | undefined,
    index: number,
  ): Promise<{ names: string[]; previous: string | undefined }> {
    const names: string[] = []
    let name = last
    while (name !== undefined && indexOf(name) === index) {
      names.push(name)
      name = (await this.#block(name)).previous
    }
    return { names, previous: name }
  }

  async #delete(names: readonly string[]): Promise<void> {
    for (let at = 0; at < names.length; at += deletesAtOnceMax) {
      const some = names.slice(at, at + deletesAtOnceMax)
      await Promise.all(some.map((name) => this.#parts.cluster.delete(this.#prefix + name)))
    }
  }

  /** A block is written before the head that leads to it, so the member's own copy has it. */
  async #block(name: string): Promise<Block> {
    const found = await this.#parts.cluster.get(this.#prefix + name, { isLocal: true })
    const isWhole = found !== undefined && name.endsWith(`-${digestOf(found.value)}`)
    const [, previous, rows] =
      /^(\S+) \w+\n(.*)$/s.exec((isWhole && utf8Decode(found.value)) || '') ?? []
    if (rows === undefined) throw new Refusal('register_damaged')
    return { previous: previous === '-' ? undefined : previous, rows }
  }
}

/** NaN for a malformed name. */
function indexOf(name: string | undefined): number {
  return name === undefined ? 0 : Number.parseInt(name, 10)
}
