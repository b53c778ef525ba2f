// Keeps the connected machines of the team up to date. Each is told again when what it may know has
// changed, and at the start of each session. It answers with what it knows itself.

import {
  concatBytes,
  describeError,
  equalBytes,
  hexEncode,
  KeyedMutex,
  utf8Encode,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { firstLine } from '../../plain-text.ts'
import { type MachineNote, noteAddresses, openNote, signNote } from './machine-note.ts'
import { newsFor, type TeamNews, takeNews, teamNewsType } from './team-news.ts'
import type { TeamParts } from './team-parts.ts'

export interface TeamExchangeParts extends TeamParts {
  sideOf(host: AgentId): 'own' | 'colleague' | undefined
  /** Resolves when the machine follows what is in the registry. */
  follow(): Promise<void>
}

interface Failure {
  readonly reason: string
  readonly count: number
  readonly againMs: number
}

const answerMs = 10_000
/** A machine that is still starting answers soon. */
const againFirstMs = 500
const againMaxMs = 10 * 60_000

export class TeamExchange {
  readonly #parts: TeamExchangeParts
  /** The hash of what each machine has confirmed. */
  readonly #told = new Map<AgentId, string>()
  readonly #hostMutex = new KeyedMutex<AgentId>()
  readonly #failures = new Map<AgentId, Failure>()
  #own: { readonly content: Uint8Array; readonly note: Promise<MachineNote> } | undefined
  #signedMs = 0

  constructor(parts: TeamExchangeParts) {
    this.#parts = parts
  }

  /** The note of this machine, which is signed again when its name or addresses have changed. */
  own(): Promise<MachineNote> {
    const { core, ownership, signer, clock, random } = this.#parts
    const { statement } = ownership
    const addresses = noteAddresses(core.record().addresses)
    const content = concatBytes(statement, utf8Encode(addresses.join()))
    if (this.#own !== undefined && equalBytes(this.#own.content, content)) return this.#own.note
    this.#signedMs = Math.max(Math.floor(clock.wallMs()), this.#signedMs + 1)
    const signing = signNote({ statement, addresses }, { signer, atMs: this.#signedMs, random })
    const note = signing.then((encoded) => openNote(encoded) as MachineNote)
    this.#own = { content, note }
    note.catch(() => {
      this.#own = undefined
    })
    return note
  }

  async newsFor(reader: 'own' | 'colleague'): Promise<TeamNews> {
    const { registry, judge } = this.#parts
    const own = await this.own()
    return newsFor(registry.state, reader, { own, isShut: (host) => judge.isShut(host) })
  }

  /** Throws a `Refusal` unless the news begin with the sender's own note. */
  senderOf(host: AgentId, news: TeamNews): MachineNote {
    const sender = openNote(news.own)
    if (sender?.host !== host) throw new Refusal('the note of this machine is not its own')
    return sender
  }

  /** Takes what a machine says. Throws a `Refusal` for one that is not of the team. */
  async take(host: AgentId, news: TeamNews): Promise<'own' | 'colleague'> {
    const { registry, follow } = this.#parts
    const [sender, own] = [this.senderOf(host, news), await this.own()]
    if (!(await registry.change((state) => takeNews(state, news, { sender, own }))))
      throw new Refusal('its owner has not accepted yours, or has removed this machine')
    await follow()
    return sender.owner === own.owner ? 'own' : 'colleague'
  }

  /** Never rejects. Returns the time in ms after which a machine that failed is due again. */
  async tellAll(): Promise<number> {
    const { agent, clock } = this.#parts
    const hosts = agent.peers().map((peer) => peer.agent)
    await Promise.all(hosts.map((host) => this.#tellInTurn(host)))
    const failed = hosts.flatMap((host) => this.#failures.get(host) ?? [])
    const waits = failed.map(({ againMs }) => againMs - clock.monotonicMs())
    return Math.max(againFirstMs, Math.min(againMaxMs, ...waits))
  }

  /** Whether a machine of the same owner has confirmed all that is known here. */
  async isTold(host: AgentId): Promise<boolean> {
    return this.#told.get(host) === hashOf(await this.newsFor('own'))
  }

  /** Why a connected machine has not taken the news, although it was tried a few times. */
  failureOf(host: AgentId): string | undefined {
    const failure = this.#failures.get(host)
    return failure !== undefined && failure.count > 2 ? failure.reason : undefined
  }

  /** The machine may have been restored or upgraded since its last session. */
  forget(host: AgentId): void {
    this.#told.delete(host)
    this.#failures.delete(host)
  }

  #tellInTurn(host: AgentId): Promise<void> {
    if (this.#parts.sideOf(host) === undefined) {
      this.forget(host)
      return Promise.resolve()
    }
    return this.#hostMutex.run(host, () =>
      this.#tell(host).catch((error: unknown) => this.#failed(host, error)),
    )
  }

  async #tell(host: AgentId): Promise<void> {
    const { agent, clock, sideOf } = this.#parts
    // The answer may bring something new, which makes a second round necessary.
    for (let round = 0; round < 2; round += 1) {
      const side = sideOf(host)
      if (side === undefined || !agent.isConnected(host)) return
      if (clock.monotonicMs() < (this.#failures.get(host)?.againMs ?? 0)) return
      const news = await this.newsFor(side)
      if (this.#told.get(host) === hashOf(news)) return
      const answer = await agent.request(host, teamNewsType.name, news, { stallMs: answerMs })
      await this.take(host, requireNews(answer))
      this.#told.set(host, hashOf(news))
      this.#failures.delete(host)
    }
  }

  #failed(host: AgentId, error: unknown): void {
    const { clock, logger } = this.#parts
    const count = (this.#failures.get(host)?.count ?? 0) + 1
    const waitMs = Math.min(againMaxMs, againFirstMs * 2 ** count)
    // It may repeat words of the other machine.
    const reason = firstLine(describeError(error), 200)
    this.#failures.set(host, { reason, count, againMs: clock.monotonicMs() + waitMs })
    logger.log('debug', 'team-news-lost', { agent: host, reason })
  }
}

/** The other machine chooses the type of its answer. */
export function requireNews(answer: {
  readonly type: string
  readonly payload: unknown
}): TeamNews {
  if (answer.type !== teamNewsType.name) throw new Refusal('the answer is of another type')
  return answer.payload as TeamNews
}

function hashOf(news: TeamNews): string {
  return hexEncode(sha256(teamNewsType.encode(news)))
}
