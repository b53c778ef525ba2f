// Mail through mixes. It is encrypted and signed as for a relay, and sent again until its recipient answers.

import type { Clock, Logger, Random } from '@myelin/base'
import { type AgentId, agentIdOf, inspectSealedMail } from '@myelin/identity'
import { type MailKeeper, type SealedPathParts, sealedPath, tooLargeForPath } from '@myelin/mail'
import { offerBy, type RelayHost } from '@myelin/onion/routes'
import { curvePackets, hybridPackets } from '../packet-kind.ts'
import { type MixMessage, messageBytesMax, mixMessageIdBytes, splitMessage } from '../parts.ts'
import type { MixArrivals } from './mix-arrivals.ts'
import { attemptsMax, growth, type MixOutbox } from './mix-outbox.ts'
import type { MixPaths } from './mix-paths.ts'
import type { MixProviders } from './mix-providers.ts'

/** The content of the packet with which a recipient answers. Parts of messages are longer. */
export const answerBytes: number = mixMessageIdBytes + 1

export interface MixMailParts {
  readonly agent: RelayHost
  readonly signer: SealedPathParts['signer']
  readonly recordOf: SealedPathParts['recordOf']
  readonly refusalOf?: SealedPathParts['refusalOf']
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly paths: MixPaths
  readonly outbox: MixOutbox
  readonly arrivals: MixArrivals
  readonly providers: Pick<MixProviders, 'of'>
  /** Takes encrypted mail into the mailbox. */
  take(sealed: Uint8Array): Promise<string | undefined>
}

export class MixMail implements Disposable {
  readonly #parts: MixMailParts
  readonly #path: Disposable

  constructor(parts: MixMailParts) {
    this.#parts = parts
    const { agent, signer, recordOf, refusalOf, clock, random, outbox, providers } = parts
    const keeper: MailKeeper = {
      name: 'the mixes',
      keep: async (to, { sealed }) => {
        await this.#post(to, sealed)
        return undefined
      },
    }
    const of = (to: AgentId) => {
      const reason = this.#obstacleTo(to)
      if (reason !== '') return { open: [], reason }
      const relays = providers.of(to)
      return { open: relays.length > 0 ? relays : [keeper], reason }
    }
    const seekRecord = (to: AgentId) => void this.#seek(to).catch(() => {})
    const receiptMs = () => 2 * growth ** attemptsMax * outbox.answerMs
    const common = { signer, recordOf, refusalOf, clock, random, receiptMs }
    this.#path = agent.fabric.mailbox.addPath({
      ...sealedPath({ ...common, name: 'mix', keepers: { of, seekRecord } }),
      payloadBytesMax: messageBytesMax(Math.max(hybridPackets.dataBytes, curvePackets.dataBytes)),
      caveat: (to) =>
        parts.paths.present().includes(to) || providers.of(to).length > 0
          ? undefined
          : 'neither the recipient nor a relay of it is among the mixes that are there',
    })
    // Mail for this path has waited since the agent began to listen.
    agent.fabric.mailbox.pathsChanged()
  }

  async receive({ id, message }: MixMessage): Promise<void> {
    const { clock, take, logger, outbox, paths } = this.#parts
    const head = inspectSealedMail(message, clock.wallMs())
    const from = head.ok ? agentIdOf(head.value.from) : undefined
    const fault = await take(message)
    if (fault !== undefined) return logger.log('debug', 'mix-mail-refused', { fault })
    const sender = from && (await paths.endAt(from))
    const answer = new Uint8Array(answerBytes)
    answer.set(id)
    if (sender !== undefined) await outbox.send(sender, answer)
  }

  [Symbol.dispose](): void {
    this.#path[Symbol.dispose]()
  }

  async #seek(to: AgentId): Promise<void> {
    const { agent, recordOf, paths } = this.#parts
    const { mailbox } = agent.fabric
    if (recordOf(to) !== undefined || !mailbox.hasWrittenTo(to) || !paths.present().includes(to))
      return
    await paths.all()
    if (recordOf(to) !== undefined) mailbox.pathsChanged(to)
  }

  #obstacleTo(to: AgentId): string {
    const { agent, paths } = this.#parts
    if (offerBy(agent, to)?.mix === false) return 'the recipient has switched off mix.isOn'
    return paths.obstacleTo(to) ?? ''
  }

  /** Resolves when the recipient has the message. An agent that fails takes the packets with it that it holds. */
  async #post(to: AgentId, sealed: Uint8Array): Promise<void> {
    const { random, paths, outbox, arrivals, providers } = this.#parts
    const first = await paths.endAt(to)
    if (first === undefined) throw new Error('the recipient has no key')
    const { dataBytes } = paths.kindFor(first)
    const split = splitMessage(sealed, random, dataBytes)
    if (split === undefined)
      throw tooLargeForPath(
        `it has ${sealed.length} bytes when encrypted, and mixes carry at most ${messageBytesMax(dataBytes)}`,
      )
    // The recipient keeps the parts that have arrived.
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const passed: AgentId[] = []
      const recipient = paths.renewed(first)
      for (const part of split.parts) passed.push(...(await outbox.send(recipient, part)))
      const waitMs = outbox.attemptMs(attempt, split.parts.length, passed)
      const answeredMs = await arrivals.wait(split.id, waitMs)
      if (answeredMs !== undefined) return
      if (providers.of(to).length > 0) throw new Error('the recipient has gone away')
      outbox.suspect(passed)
    }
    throw new Error('the recipient did not answer through the mixes')
  }
}
