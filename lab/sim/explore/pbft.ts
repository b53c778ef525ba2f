// All that three honest members of a PBFT cluster can do within bounds, whatever the fourth one says. It is the first
// primary, and wants two batches at the same place. Messages arrive in any order, repeated or never.

import type { Batch, PbftMessage, ViewChange, Vote } from '@myelin/consensus'
import { simulatedKeys } from '../pbft/keys.ts'
import type { Model, Step } from './explorer.ts'
import { type Deed, type Life, Lives, type Running } from './lives.ts'
import { type Mail, Post, type Sent } from './post.ts'

// What is loaded before `visible-fields.ts`, which the files above load, would keep its secrets.
const { PbftSigner, PbftNode } = await import('@myelin/consensus')

export interface PbftBounds {
  /** Begin when one member has executed a batch, and another one knows that it is prepared. */
  readonly isDecided: boolean
}

export const pbftScopes: Readonly<Record<string, PbftBounds>> = {
  'a primary that lies': { isDecided: false },
  'a change of view after a decision': { isDecided: true },
}

interface Letter {
  readonly from: string
  readonly to: string
  readonly message: PbftMessage
}

type Input = { readonly kind: 'timeout' } | { readonly kind: 'letter'; readonly letter: Letter }

/** No power is lost here, so nothing has to be kept. */
type Disk = undefined

type PbftLife = Life<Input, Machine>

interface State {
  readonly lives: readonly PbftLife[]
  readonly mail: Mail<Letter>
}

const liar = 'a'
const honest = ['b', 'c', 'd']
const members = [liar, ...honest]
const cluster = 'explored'
const client = 'x'
const options = { batchRequestsMax: 1, viewTimeoutTicks: 2, statusTicks: 1 }
/** Members that miss something hear of it as if for the first time. */
const carried: ReadonlySet<PbftMessage['kind']> = new Set([
  'propose',
  'prepare',
  'commit',
  'view-change',
  'new-view',
])

const signerOf = (id: string) => new PbftSigner({ id, cluster, members, keys: simulatedKeys(id) })
/** What the client asks for. */
const batches: readonly Batch[] = [1, 2].map((number) => [
  signerOf(client).request(number, Uint8Array.of(number)),
])

class Machine implements Running<Input, Disk, Letter> {
  readonly disk = undefined
  /** The commands that took effect. */
  readonly done: number[] = []
  readonly node: InstanceType<typeof PbftNode>

  constructor(id: string) {
    this.node = new PbftNode({
      id,
      cluster,
      members,
      clients: [client],
      keys: simulatedKeys(id),
      machine: {
        apply: ([command = 0]) => {
          this.done.push(command)
          return new Uint8Array(0)
        },
        snapshot: () => Uint8Array.from(this.done),
        restore: (state) => void this.done.splice(0, this.done.length, ...state),
      },
      records: [],
      options,
    })
    for (const [request] of batches)
      if (request !== undefined) this.node.step(client, { kind: 'request', request })
    this.#settle()
  }

  take(input: Input): readonly Letter[] {
    if (input.kind === 'letter') this.node.step(input.letter.from, input.letter.message)
    const sent = input.kind === 'letter' ? this.#settle() : this.#losePatience()
    return sent.filter(({ to, message }) => honest.includes(to) && carried.has(message.kind))
  }

  /** The liar shares each suspicion, so any member can give up the view without the others. */
  #losePatience(): readonly Letter[] {
    const { node } = this
    const { view } = node
    const sent: Letter[] = []
    while (node.view === view) {
      if (sent.some(({ message }) => message.kind === 'suspect'))
        node.step(liar, { kind: 'suspect', view })
      else node.tick()
      sent.push(...this.#settle())
    }
    return sent
  }

  #settle(): readonly Letter[] {
    const { node } = this
    const from = node.id
    const sent: Letter[] = []
    while (node.hasReady) {
      const ready = node.ready()
      node.saved(ready)
      for (const { to, message } of [...ready.messages, ...ready.afterSave])
        if (to !== from) sent.push({ from, to, message })
    }
    return sent
  }
}

export function pbftModel({ isDecided }: PbftBounds): Model<State> {
  const viewMax = isDecided ? 1 : 0
  const post = new Post<Letter>()
  const start = (id: string) => new Machine(id)
  const lives = new Lives<Input, Disk, Letter, Machine>(post, start)

  const give = (state: State, place: number, input: Input, name: string): Step<State> => {
    const life = state.lives[place] as PbftLife
    const { next, sent }: Deed<Input, Letter, Machine> = lives.take(life, input, name)
    const does = `${life.id} ${input.kind === 'letter' ? `gets ${titleOf(input.letter)}` : name}`
    const after = next === life ? state.lives : state.lives.with(place, next)
    const within = sent.filter(({ message }) => !isLater(message.message, viewMax))
    return { does, next: { lives: after, mail: post.add(state.mail, within) } }
  }

  const mailOf = (letters: Iterable<Letter>) => {
    const sent = Array.from(letters, (letter) => post.send(letter))
    return post.add(post.empty, sent)
  }

  /** b and d agree with the liar on the first batch, but d hears of no decision. */
  const decide = (state: State): State => {
    let decided = state
    for (let next = 0; next < decided.mail.messages.length; next += 1) {
      const { message: letter, number } = decided.mail.messages[next] as Sent<Letter>
      if (letter.to === 'c' || (letter.to === 'd' && letter.message.kind === 'commit')) continue
      const input = { kind: 'letter', letter } as const
      decided = give(decided, honest.indexOf(letter.to), input, `gets ${number}`).next
    }
    for (const letter of laterVotes()) {
      const input = { kind: 'letter', letter } as const
      const name = `gets ${post.send(letter).number}`
      decided = give(decided, honest.indexOf(letter.to), input, name).next
    }
    return { ...decided, mail: mailOf(laterLies()) }
  }

  const begun = {
    lives: honest.map((id) => lives.begin(id, undefined)),
    mail: mailOf(firstLies()),
  }
  return {
    first: isDecided ? decide(begun) : begun,
    keyOf: ({ lives, mail }) => `${lives.map(({ number }) => number)} ${mail.number}`,
    faultOf: ({ lives }) => faultOf(lives),
    *steps(state) {
      for (const { number, message: letter } of state.mail.messages) {
        const place = honest.indexOf(letter.to)
        // What happens in later views is another matter.
        if ((state.lives[place] as PbftLife).node.node.view <= viewMax)
          yield give(state, place, { kind: 'letter', letter }, `gets ${number}`)
      }
      for (const [place, { node }] of state.lives.entries())
        if (node.node.view < viewMax)
          yield give(state, place, { kind: 'timeout' }, 'loses its patience')
    },
  }
}

/** As the primary, the liar tells each member one story, or that would have a proof against it. Two of three hear the same. */
function* firstLies(): Generator<Letter> {
  for (const to of honest) {
    const batch = batches[to === 'c' ? 1 : 0] as Batch
    const vote = voteFor(batch, 0)
    const { view, sequence, digest, signature } = vote
    yield { from: liar, to, message: { kind: 'propose', view, sequence, batch, signature } }
    yield { from: liar, to, message: { kind: 'commit', view, sequence, digest } }
  }
}

/** In the next view it is for the other batch. It says so early, which gives it the most influence. */
function* laterVotes(): Generator<Letter> {
  const vote = voteFor(batches[1] as Batch, 1)
  const { view, sequence, digest } = vote
  for (const to of honest) {
    yield { from: liar, to, message: { kind: 'prepare', vote, proposal: undefined } }
    yield { from: liar, to, message: { kind: 'commit', view, sequence, digest } }
  }
}

/** It claims to the next primary that this batch was prepared, or nothing. */
function* laterLies(): Generator<Letter> {
  const batch = batches[1] as Batch
  const { sequence, digest } = voteFor(batch, 0)
  const signatures = members.map((node) => ({ node, signature: new Uint8Array(8) }))
  const forged = { kind: 'prepare', view: 0, sequence, digest, signatures } as const
  for (const to of honest) yield { from: liar, to, message: { kind: 'batch', sequence, batch } }
  yield { from: liar, to: 'b', message: change([forged]) }
  yield { from: liar, to: 'b', message: change([]) }
}

function voteFor(batch: Batch, view: number): Vote {
  const signer = signerOf(liar)
  return signer.vote({ kind: 'prepare', view, sequence: 1, digest: signer.digestOf(batch) })
}

function change(prepared: ViewChange['prepared']): PbftMessage {
  const claim = { view: 1, stable: undefined, prepared }
  return { kind: 'view-change', change: signerOf(liar).change(claim) }
}

function isLater(message: PbftMessage, viewMax: number): boolean {
  return message.kind === 'view-change' && message.change.view > viewMax
}

function titleOf({ from, message }: Letter): string {
  return `${message.kind} of ${from}`
}

/** Agreement: what took effect is the same, as far as each has come. */
function faultOf(lives: readonly PbftLife[]): string | undefined {
  for (const { id, node } of lives)
    for (const other of lives) {
      const [one, two] = [node.done, other.node.done]
      if (one.some((command, i) => command !== (two[i] ?? command)))
        return `agreement: ${id} has executed [${one}], ${other.id} [${two}]`
    }
  return undefined
}
