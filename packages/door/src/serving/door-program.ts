// One program at the door of an agent: its frames, and what it has opened. spec/sdk-protocol.md specifies the
// protocol. A frame that breaks it ends the connection; a wrong parameter fails one call.

import { describeError, hexEncode, type Logger, MyelinError } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import type { ByteStream, ByteStreamHandlers } from '@myelin/transport'
import { Buffer } from '#platform'
import { describeFault, describeWholeFault, misuse } from '../protocol/door-faults.ts'
import {
  agentNumberMin,
  type DoorFrame,
  FrameReader,
  json,
  op,
  type ReadWaiting,
} from '../protocol/door-frame.ts'
import { readOptions } from '../protocol/door-options.ts'
import {
  doorEntriesMax,
  doorExtensions,
  doorFrameBytesMax,
  doorNameCharactersMax,
  doorUnreadBytesMax,
  doorVersion,
  doorWindowBytes,
} from '../protocol/limits.ts'
import { call, follow } from './door-follow.ts'
import { DoorOutput } from './door-output.ts'
import { request } from './door-requests.ts'
import { accept, confirm, openStream } from './door-streams.ts'
import { runDeclared } from './feature-operations.ts'
import { inbox, listen, subscribe } from './incoming.ts'
import type { NarrowedAgent } from './narrowed-agent.ts'
import { type Answer, publish, send } from './outgoing.ts'
import type { Upgrade } from './permitted-method.ts'
import { Posts } from './posts.ts'
import type { Entry, ProgramParts } from './program-parts.ts'
import { Questions } from './questions.ts'

export interface DoorProgramParts {
  readonly agent: NarrowedAgent
  readonly logger: Logger
  readonly drain?: ProgramParts['drain']
  readonly readWaiting?: ReadWaiting | undefined
  /** What the answer to `hello` announces beyond what every door can do. */
  readonly extensions?: readonly string[]
  /** Called with the `key` of a first `hello`, which makes the program a command. Throws if it is wrong. */
  admitCommand?(key: string): void
  /** Called at the first `hello`. A connection that only probes the socket sends none. */
  onGreeted?(): void
  /** Called with the id of the program: a new one, or that of its earlier connection. */
  identify?(id: string): void
  onClosed(): void
  isClosing?(): boolean
}

type Parts = ProgramParts & { readonly posts: Posts }
type Operation = (frame: DoorFrame, parts: Parts) => unknown

/** Operations that the program starts. They use up its window until they are done. */
const operations: Readonly<Record<number, Operation>> = {
  [op.message]: send,
  [op.request]: request,
  [op.publish]: publish,
  [op.listen]: listen,
  [op.accept]: accept,
  [op.subscribe]: subscribe,
  [op.inbox]: inbox,
  [op.stream]: openStream,
  [op.confirm]: confirm,
  [op.call]: call,
  [op.follow]: follow,
}

const continuations: ReadonlySet<number> = new Set([
  op.credit,
  op.data,
  op.end,
  op.close,
  op.cancel,
])

/** A feature takes an operation of the door itself only by a flag. */
function operationOf({ op: code, flags }: DoorFrame, { agent }: Parts): Operation {
  const own = operations[code]
  if (own !== undefined && flags === 0) return own
  const declared = agent.declared(
    (one) => one.op === code && (one.flag === undefined ? !own : (flags & one.flag) !== 0),
  )
  if (declared !== undefined) return (frame, parts) => runDeclared(declared, frame, parts)
  if (own !== undefined) return own
  if (code === op.read) return readNothing
  throw misuse(`there is no operation ${code}`)
}

/** An embedded agent announces `read` and has no retained topics. That must not end the connection. */
function readNothing(): never {
  throw misuse('this agent has no reader of that kind; an embedded agent reads only groups')
}

async function run(
  operation: Operation,
  frame: DoorFrame,
  parts: Parts,
): Promise<Answer | undefined> {
  return (await operation(frame, parts)) as Answer | undefined
}

export class DoorProgram {
  readonly #stream: ByteStream
  readonly #output: DoorOutput
  readonly #given: DoorProgramParts
  readonly #frames: FrameReader
  readonly #entries = new Map<number, Entry>()
  readonly #gone = new AbortController()
  readonly #questions = new Questions()
  #parts: Parts | undefined
  #program = ''
  #describe = describeFault
  /** Gets the bytes once a method has taken the connection over. */
  #upgraded: ByteStreamHandlers | undefined
  /** Bytes of the program's operations that are not done, and of those whose credit it has not got back. */
  #openBytes = 0
  #doneBytes = 0

  constructor(stream: ByteStream, given: DoorProgramParts) {
    this.#stream = stream
    this.#given = given
    this.#frames = new FrameReader(given.readWaiting)
    this.#output = new DoorOutput(stream)
    stream.attach({
      data: (chunk) => (this.#upgraded ? this.#upgraded.data(chunk) : this.#data(chunk)),
      drain: () => (this.#upgraded ? this.#upgraded.drain() : stream.resume()),
      end: () => (this.#upgraded ? this.#upgraded.end() : this.close()),
      closed: () => {
        this.#upgraded?.closed()
        this.#left()
      },
    })
  }

  /** Sends what is queued and ends the connection. */
  close(): void {
    this.#output.flush()
    this.#stream.end()
    this.#left()
  }

  #data(chunk: Uint8Array): void {
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
    try {
      const fault = this.#frames.push(bytes, this.#take)
      if (fault !== undefined) throw misuse(`a frame is invalid: ${fault}`)
      this.#parts?.posts.flush()
    } catch (error) {
      this.#refuse(error)
    }
    // A program that does not read its answers asks no further questions.
    if (this.#output.unreadBytes > doorUnreadBytesMax) this.#stream.pause()
  }

  /** Ends the connection with a reason. */
  readonly #refuse = (error: unknown): void => {
    this.#given.logger.log('warn', 'door-program-refused', { reason: describeError(error) })
    this.#fail(0, error)
    this.close()
  }

  readonly #take = (frame: DoorFrame): void => {
    if (this.#gone.signal.aborted) return
    if (frame.op === op.hello) {
      this.#hello(frame)
      return
    }
    if (this.#parts === undefined) throw misuse('the first frame must be hello')
    if (this.#questions.take(frame)) return
    // For other programs, a feature may have an operation with that number.
    const isState = frame.op === op.state && this.#parts.isExact
    if (isState) this.#entries.get(frame.id)?.state?.(frame.type, frame.number)
    else if (continuations.has(frame.op)) this.#continue(frame)
    else this.#operate(frame, this.#parts)
  }

  /** Frames about something that is open. It may have ended in the meantime. */
  #continue({ op: code, id, number, payload }: DoorFrame): void {
    const entry = this.#entries.get(id)
    if (code === op.credit) entry?.grant?.(number)
    else if (code === op.data) entry?.data?.(payload)
    else if (code === op.end) entry?.end?.()
    else if (code === op.cancel) entry?.cancel?.()
    else {
      this.#entries.delete(id)
      entry?.close(number)
    }
  }

  #operate(frame: DoorFrame, parts: Parts): void {
    const { id, bytes } = frame
    const operation = operationOf(frame, parts)
    if (id >= agentNumberMin) throw misuse(`numbers of programs are below ${agentNumberMin}`)
    if (this.#openBytes >= doorWindowBytes + doorFrameBytesMax)
      throw misuse('the program sent more than its window')
    this.#openBytes += bytes
    if (id === 0 && frame.op === op.message && frame.flags === 0 && frame.options === '') {
      parts.posts.add(frame)
      return
    }
    parts.posts.flush()
    run(operation, frame, parts)
      .then(
        (answer) => {
          this.#done(bytes)
          if (id !== 0) this.#output.write({ op: op.answer, id, ...answer })
          if (answer?.upgrade !== undefined) this.#upgrade(answer.upgrade)
        },
        (error) => {
          this.#done(bytes)
          this.#fail(id, error, frame)
        },
      )
      .catch(this.#refuse)
  }

  #upgrade(upgrade: Upgrade): void {
    this.#output.flush()
    this.#upgraded = upgrade(this.#stream)
    if (this.#gone.signal.aborted) this.#upgraded.closed()
  }

  /** Returns the window a part at a time, so that it costs few frames. */
  #done(bytes: number): void {
    this.#doneBytes += bytes
    if (this.#doneBytes < doorWindowBytes / 16) return
    this.#output.write({ op: op.credit, number: this.#doneBytes })
    this.#openBytes -= this.#doneBytes
    this.#doneBytes = 0
  }

  #hello({ id, type: earlier, options }: DoorFrame): void {
    const { agent } = this.#given
    const { version, key, types, peers, isExact = false } = readOptions('hello', options)
    if (version !== doorVersion)
      throw misuse(`the agent speaks version ${doorVersion} of the protocol, not ${version}`)
    if (!/^([0-9a-f]{32})?$/.test(earlier))
      throw misuse('the type of hello must be empty, or the "program" of an earlier answer')
    if (key !== undefined) this.#admitCommand(key)
    // What the program has sent before leaves under the rights that it had then.
    this.#parts?.posts.flush()
    if (this.#parts === undefined) this.#given.onGreeted?.()
    if (this.#parts === undefined || earlier !== '') {
      this.#program = earlier || hexEncode(systemRandom.fill(new Uint8Array(16)))
      this.#given.identify?.(this.#program)
    }
    this.#parts ??= this.#makeParts()
    this.#parts.isExact ||= isExact
    if (types !== undefined || peers !== undefined) {
      agent.narrow({ types, peers })
      this.#review()
    }
    const { id: agentId, name, addresses } = agent.self
    const limits = { windowBytes: doorWindowBytes, frameBytesMax: doorFrameBytesMax }
    const greeting = {
      version: doorVersion,
      agent: agentId,
      name,
      addresses,
      ...limits,
      extensions: [...doorExtensions, ...(this.#given.extensions ?? [])],
      program: this.#program,
    }
    this.#output.write({ op: op.answer, id, peer: agentId, ...json(greeting) })
  }

  #admitCommand(key: string): void {
    if (this.#parts !== undefined || this.#given.admitCommand === undefined)
      throw misuse('only the first hello at the socket of a home can have a key')
    this.#given.admitCommand(key)
    this.#describe = describeWholeFault
  }

  /** Ends the channels and streams to which the program has lost the right. */
  #review(): void {
    for (const [id, entry] of this.#entries) {
      try {
        entry.review()
      } catch (error) {
        this.#finish(id, error)
      }
    }
  }

  #makeParts(): Parts {
    const { agent } = this.#given
    return {
      agent,
      questions: this.#questions,
      drain: this.#given.drain,
      isExact: false,
      posts: new Posts({
        agent,
        done: (bytes) => this.#done(bytes),
        failed: (error, about) => this.#fail(0, error, about),
      }),
      signal: this.#gone.signal,
      write: this.#write,
      gather: this.#output.gather,
      open: this.#open,
      find: (number) => this.#entries.get(number),
      forget: (number) => void this.#entries.delete(number),
      finish: this.#finish,
    }
  }

  readonly #write: ProgramParts['write'] = (parts) => this.#output.write(parts)

  readonly #open: ProgramParts['open'] = (id, entry) => {
    if (this.#entries.size >= doorEntriesMax)
      throw misuse(`a program can have at most ${doorEntriesMax} channels and streams`)
    if (id === 0 || this.#entries.has(id)) throw misuse(`the number ${id} is in use`)
    // The program may have left while the entry was being opened.
    if (this.#gone.signal.aborted) throw misuse('the program has gone')
    this.#entries.set(id, entry)
  }

  readonly #finish: ProgramParts['finish'] = (id, error) => {
    const entry = this.#entries.get(id)
    if (entry === undefined) return
    this.#entries.delete(id)
    entry.close()
    if (error !== undefined) this.#fail(id, error)
    else if (!this.#given.isClosing?.()) this.#output.write({ op: op.close, id })
  }

  /** Without a number, the names tell the program which of its messages failed. */
  #fail(id: number, error: unknown, { peer, type }: Partial<DoorFrame> = {}): void {
    const isHidden = !(error instanceof MyelinError) && this.#describe === describeFault
    if (isHidden && !this.#gone.signal.aborted)
      this.#given.logger.log('warn', 'door-operation-failed', { reason: describeError(error) })
    const isNamed = id === 0 && peer !== undefined && type !== undefined
    const names = isNamed ? { peer: shortened(peer), type: shortened(type) } : {}
    this.#output.write({ op: op.fail, id, ...names, ...json(this.#describe(error)) })
  }

  #left(): void {
    if (this.#gone.signal.aborted) return
    this.#gone.abort()
    for (const entry of this.#entries.values()) entry.close()
    this.#entries.clear()
    this.#questions.close()
    this.#given.onClosed()
  }
}

/** Bytes that are not UTF-8 grow when they are read as text, and may not fit a frame again. */
function shortened(name: string): string {
  return name.slice(0, doorNameCharactersMax)
}
