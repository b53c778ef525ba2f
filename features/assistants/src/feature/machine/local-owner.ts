// What the person who owns this machine sees and decides.

import {
  type Clock,
  hexEncode,
  KeyedMutex,
  type Logger,
  type Timer,
  utf8Encode,
} from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { sha256 } from '@myelin/crypto'
import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { LetterText, SentLetter } from '../../assistant.ts'
import { checkOwnerCall } from '../../calls.ts'
import { AssistantError } from '../../errors.ts'
import { describeAuthor, describeOtherOwner } from '../../framing.ts'
import type { Letter } from '../../letter.ts'
import type { MachineOwner, Need, Overview, ThreadLine } from '../../machine-owner.ts'
import { fingerprintOf } from '../../machine-team.ts'
import { firstLine, plainLine, plainText } from '../../plain-text.ts'
import type { Directory } from '../directory/directory.ts'
import { addressOf, backTo, findRecipient } from '../directory/recipients.ts'
import type { LeaseKey } from '../leases/lease-calls.ts'
import type { MachineLeases } from '../leases/machine-leases.ts'
import { changesOf, letterText } from '../letters/letter-lines.ts'
import { strangerReason } from '../letters/letter-objection.ts'
import type { LetterPost, Writer } from '../letters/letter-post.ts'
import { isTestLetter } from '../letters/test-letters.ts'
import type { MachineDatabase, OwnerRow } from '../storage/machine-database.ts'
import type { LetterKey } from '../storage/machine-keys.ts'
import type { ReceivedLetter, WrittenLetter } from '../storage/stored-letter.ts'
import type { Ownership } from '../team/ownership.ts'
import type { Team, TeamDesk } from '../team/team.ts'

export interface LocalOwnerParts {
  readonly key: LetterKey
  readonly ownership: Pick<Ownership, 'name' | 'statement'>
  readonly team: Pick<Team, 'colleagues' | 'decide'>
  readonly machine: string
  readonly host: AgentId
  readonly database: MachineDatabase
  readonly directory: Directory
  readonly post: LetterPost
  readonly leases: MachineLeases
  readonly clock: Clock
  readonly logger: Logger
  /** Who has written a letter that waits here, if it is still there. */
  writerOf(assistant: AgentId): Writer | undefined
  /** Called when letters that waited have become readable. */
  arrived(box: AgentId): void
  /** Called when the person has accepted or refused an owner. */
  decided(): void
}

const needsMax = 200
const threadsMax = 50
const threadLettersMax = 200
const changeMs = 250
const dismissalText = 'I have dismissed your question without an answer.'

export class LocalOwner implements MachineOwner {
  readonly #parts: LocalOwnerParts
  readonly #watchers = new Set<() => void>()
  /** Signing an answer takes a turn, in which a second one could begin. */
  readonly #answering = new KeyedMutex<LocalOwner>()
  /** The threads as they were last listed. */
  #listed = new Map<string, ThreadLine>()
  #telling: Timer | undefined

  constructor(parts: LocalOwnerParts) {
    this.#parts = parts
  }

  /** Tells those who watch, at most a few times a second. */
  changed(): void {
    if (this.#watchers.size === 0) return
    this.#telling ??= this.#parts.clock.setTimer(changeMs, () => {
      this.#telling = undefined
      for (const tell of this.#watchers) {
        try {
          tell()
        } catch (error) {
          this.#parts.logger.log('warn', 'assistants-watcher-failed', exceptionFields(error))
        }
      }
    })
  }

  async overview(): Promise<Overview> {
    const { clock, database, directory, key, leases, machine, ownership } = this.#parts
    const nowMs = clock.wallMs()
    return {
      nowMs,
      owner: ownership.name,
      fingerprint: fingerprintOf(key.agent),
      machine,
      needs: this.#needs(),
      assistants: directory.colleagues(nowMs).filter(({ isHuman }) => !isHuman),
      threads: this.#threads(),
      leases: leases.keeper.list().leases,
      machines: [...directory.machines(), ...directory.strangers()].map((one) => ({
        agent: one.host,
        name: directory.viewOf(one).machine,
        owner: one.ownerName,
        ownerId: one.owner,
        isPresent: directory.isPresent(one.host),
        isOwn: one.owner === key.agent,
        isAccepted: directory.isPartner(one.owner),
      })),
      refused: this.#refused(),
      isApproving: database.fact('approval') === 1,
    }
  }

  async thread(id: string): Promise<readonly LetterText[]> {
    checkOwnerCall('thread', { id })
    const { clock, database, directory } = this.#parts
    const nowMs = clock.wallMs()
    const refusals = database.letters.refusalsIn(id)
    return database.letters.inThread(id, threadLettersMax).flatMap((row) => {
      const letter = this.#open(row)
      if (letter === undefined) return []
      const refusal = refusals.get(row.id)
      const text = letterText(directory, letter, { cursor: row.cursor, nowMs })
      return [refusal === undefined ? text : { ...text, refusal: plainLine(refusal) }]
    })
  }

  async answer(id: string, text: string): Promise<SentLetter> {
    checkOwnerCall('answer', { id, text })
    return await this.#settle(id, (letter) => this.#reply(letter, text))
  }

  async write({ to, text }: { readonly to: string; readonly text: string }): Promise<SentLetter> {
    checkOwnerCall('write', { to, text })
    const { directory, post } = this.#parts
    const sent = await post.write(this.#writer(), findRecipient(directory, to), { text })
    this.changed()
    return sent
  }

  async decide(id: string, isAllowed: boolean): Promise<void> {
    checkOwnerCall('decide', { id, isAllowed })
    const { database, directory, clock, team } = this.#parts
    if (await team.decide(id as AgentId, isAllowed)) return this.changed()
    const stranger = directory.strangers().find(({ owner }) => owner === id)
    if (stranger !== undefined)
      database.noteStranger({ id: stranger.owner, name: stranger.ownerName }, clock.wallMs())
    const owner = database.owner(id as AgentId)
    if (owner !== undefined) {
      await this.#decideOwner(owner, isAllowed)
    } else {
      const held = database.letters.written('held', needsMax).find((letter) => letter.id === id)
      const [received] = held === undefined ? database.letters.find(this.#parts.key.agent, id) : []
      if (held !== undefined) await this.#decideHeld(held, isAllowed)
      else if (received !== undefined) await this.#dismiss(id)
      else throw unknown(id)
    }
    this.changed()
  }

  async setApproving(isApproving: boolean): Promise<void> {
    checkOwnerCall('setApproving', { isApproving })
    this.#parts.database.setFact('approval', Number(isApproving))
    this.changed()
  }

  async endLease(lease: LeaseKey): Promise<{ readonly isTold: boolean }> {
    checkOwnerCall('endLease', lease)
    const { holderName, pattern, isForeign } = await this.#parts.leases.end(lease)
    this.changed()
    // The letter is signed by the owner, so it quotes nothing that another owner may have chosen.
    if (isForeign) return { isTold: false }
    const text = `I have ended your lease on ${JSON.stringify(pattern)}. Others may change it now.`
    const writing = this.write({ to: holderName, text })
    return {
      isTold: await writing.then(
        ({ state }) => state !== 'refused',
        () => false,
      ),
    }
  }

  watch(changed: () => void): Disposable {
    this.#watchers.add(changed)
    return { [Symbol.dispose]: () => void this.#watchers.delete(changed) }
  }

  /** What the team needs to make the assistants follow its decisions. */
  desk(): TeamDesk {
    const { database, directory, host, decided } = this.#parts
    return {
      ownMachines: () => directory.machines().filter((one) => one.isOwn && one.host !== host),
      settle: async (owner, isAllowed) => {
        if (database.owner(owner.id)?.standing !== (isAllowed ? 'accepted' : 'refused'))
          await this.#decideOwner(owner, isAllowed)
      },
      review: decided,
      watch: (changed) => this.watch(changed),
    }
  }

  [Symbol.dispose](): void {
    this.#telling?.cancel()
    this.#watchers.clear()
  }

  /** Runs `reply` for a letter that still waits, and settles the letter unless that rejects. */
  #settle<Value>(id: string, reply: (letter: Letter) => Promise<Value>): Promise<Value> {
    const { database, key, post } = this.#parts
    return this.#answering.run(this, async () => {
      const [row] = database.letters.find(key.agent, id)
      const letter = row && this.#open(row)
      if (row === undefined || letter === undefined) throw unknown(id)
      if (row.state === 'acted') {
        const message = 'this letter has been answered or dismissed already, so nothing was sent'
        throw new AssistantError('ASSISTANT_STATE', message, { kind: 'usage' })
      }
      const value = await reply(letter)
      post.settle(row, 'acted')
      this.changed()
      return value
    })
  }

  /** The reply has the same id on all machines of the owner, so the asker's machine takes only the first. */
  #reply({ id, from, thread }: Letter, text: string): Promise<SentLetter> {
    const { post, directory } = this.#parts
    const replyId = hexEncode(sha256(utf8Encode(`answer ${from.id} ${id}`))).slice(0, id.length)
    return post.write(
      this.#writer(),
      backTo(directory, from),
      { text, replyTo: id, thread },
      replyId,
    )
  }

  /** The author of a question waits for a letter, and that of a plain letter does not. */
  #dismiss(id: string): Promise<void> {
    return this.#settle(id, async (letter) => {
      if (letter.choices === undefined) return
      await this.#reply(letter, dismissalText).catch((error: unknown) => {
        // The question of an assistant that has left must not stay for good.
        if (!(error instanceof Refusal)) throw error
      })
    })
  }

  #refused(): NonNullable<Overview['refused']> {
    const { database, team } = this.#parts
    const line = ({ id, name, sinceMs }: Omit<OwnerRow, 'standing'>) => ({
      owner: firstLine(name),
      ownerId: id,
      sinceMs,
    })
    const doubted = team.colleagues().filter(({ standing }) => standing === 'doubted')
    const refused = database
      .refusedOwners()
      .filter(({ id }) => !doubted.some((one) => one.id === id))
    return [
      ...doubted.map((one) => ({ ...line(one), isDoubted: true as const })),
      ...refused.map(line),
    ]
  }

  #needs(): Need[] {
    const { database, directory, key, machine, host } = this.#parts
    const { letters } = database
    const questions = letters
      .received(key.agent, { after: 0, limit: needsMax, isAll: false })
      .flatMap((row) => this.#need('question', row, ''))
    const strangers = new Map<AgentId, Need>()
    for (const row of letters.firstHeld(needsMax)) {
      const name = database.owner(row.owner)?.name ?? ''
      const reason = `${firstLine(name)} is not accepted yet; its letters wait here`
      const [need] = this.#need('stranger', row, reason)
      if (need !== undefined) strangers.set(row.owner, { ...need, id: row.owner })
    }
    const held = letters.written('held', needsMax).flatMap((row): Need[] => {
      const letter = letters.open(row, host)
      if (letter === undefined) return []
      const { from, text, sentMs: sinceMs } = letter
      const names = `${from.name}@${machine} to ${plainLine(row.address)}`
      const need = {
        id: row.id,
        from: names,
        text: plainText(text),
        choices: [],
        sinceMs,
        ...changesOf(letter),
      }
      if (row.owner === from.owner || directory.isPartner(row.owner))
        return [
          { ...need, kind: row.note.includes('approval') ? 'approval' : 'pause', reason: row.note },
        ]
      const reason = `it is for ${describeOtherOwner(row.owner)}, who is not accepted yet`
      if (!strangers.has(row.owner))
        strangers.set(row.owner, { ...need, kind: 'stranger', id: row.owner, reason })
      return []
    })
    const contacts = [...strangers].map(([id, need]) => ({
      ...need,
      fingerprint: fingerprintOf(id),
    }))
    return [...questions, ...contacts, ...held].sort((a, b) => a.sinceMs - b.sinceMs)
  }

  #need(kind: Need['kind'], row: ReceivedLetter, reason: string): Need[] {
    const letter = this.#open(row)
    if (letter === undefined) return []
    const { text, choices = [], sentMs } = letter
    const plain = { text: plainText(text), choices: choices.map((one) => firstLine(one, 200)) }
    return [
      {
        kind,
        id: row.id,
        from: describeAuthor(letter, this.#parts.directory.viewOf(letter.from)),
        ...plain,
        ...changesOf(letter),
        ...(kind === 'question' && letter.choices === undefined ? { isNote: true as const } : {}),
        reason,
        sinceMs: sentMs,
      },
    ]
  }

  #threads(): ThreadLine[] {
    const { database, directory } = this.#parts
    const lines = database.letters.threads(threadsMax).flatMap(({ thread, count, lastMs }) => {
      const listed = this.#listed.get(thread)
      const refused = database.letters.refusalsIn(thread).size
      if (listed?.letters === count && listed.lastMs === lastMs) return [{ ...listed, refused }]
      const letters = database.letters.inThread(thread, 8).flatMap((row) => this.#open(row) ?? [])
      const [first] = letters
      if (first === undefined || (count === 1 && isTestLetter(first))) return []
      const between = [...new Set(letters.map(({ from }) => addressOf(directory, from)))]
      const subject = firstLine(first.subject ?? first.text)
      return [{ id: thread, subject, between, letters: count, lastMs, refused }]
    })
    this.#listed = new Map(lines.map((line) => [line.id, line]))
    return lines
  }

  async #decideOwner(owner: Pick<OwnerRow, 'id' | 'name'>, isAllowed: boolean): Promise<void> {
    const { database, directory, clock, post, arrived, decided } = this.#parts
    const { letters } = database
    const nowMs = clock.wallMs()
    const refused = isAllowed ? [] : directory.machines().filter((one) => one.owner === owner.id)
    database.change(() => {
      database.putOwner({ ...owner, standing: isAllowed ? 'accepted' : 'refused', sinceMs: nowMs })
      for (const row of letters.pendingOf(owner.id)) {
        if (!isAllowed) post.settle(row, 'refused')
        else if (letters.move(row, 'unread', ['held'], nowMs)) arrived(row.box)
      }
      for (const { host } of [...refused, ...(isAllowed ? [] : letters.heldFor(owner.id))])
        letters.refuseHeld(host, 'the person who owns this machine has refused its owner', nowMs)
    })
    decided()
    // Letters that wait for another reason, too, go on waiting.
    for (const held of letters.heldFor(owner.id))
      if (held.note === strangerReason) await this.#decideHeld(held, true)
  }

  async #decideHeld(held: WrittenLetter, isAllowed: boolean): Promise<void> {
    const { database, clock, post, writerOf } = this.#parts
    const writer = isAllowed ? writerOf(held.box) : undefined
    if (writer === undefined) {
      post.refuse(held)
      return
    }
    database.noteAssistant(held.box, { promptedMs: clock.wallMs() })
    await post.release(held, writer)
  }

  #open(row: ReceivedLetter): Letter | undefined {
    return this.#parts.database.letters.open(row, row.isWritten ? this.#parts.host : row.host)
  }

  #writer(): Writer {
    const { key, ownership } = this.#parts
    return { key, credentials: { machine: ownership.statement }, promptedMs: 0 }
  }
}

function unknown(id: string): AssistantError {
  const message = `nothing here is called ${JSON.stringify(id.slice(0, 60))}; it may be settled already`
  return new AssistantError('ASSISTANT_UNKNOWN', message, { kind: 'usage' })
}
