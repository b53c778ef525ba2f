// Message types that the programs of a door handle. A type has one handler, as everywhere; programs
// that agree to share a type take turns.

import { FabricError, type HandlerInput } from '@myelin/fabric'
import { originOf } from '@myelin/fabric/lone-session'
import type { AgentId } from '@myelin/identity'
import { isPieceType, wholeTypeOf } from '@myelin/wire/values'
import type { DoorAgent } from '../protocol/door-agent.ts'
import { programGone } from '../protocol/door-faults.ts'
import { anyKey, pieceKeyOf } from './piece-keys.ts'

export interface Sharing {
  readonly isShared?: boolean | undefined
  /** Names a program that takes messages in pieces. */
  readonly piecesKey?: string | undefined
}

export interface TypeHandler extends Sharing {
  /** Whether the program may have messages of the sender. */
  takes(from: AgentId): boolean
  /** Identifies the program, which never gets its own messages. */
  readonly program?: object | undefined
  handle(message: HandlerInput): unknown
}

interface SharedType {
  readonly handlers: TypeHandler[]
  readonly registration: Disposable
}

export class SharedTypes {
  readonly #agent: Pick<DoorAgent, 'handle' | 'mail'>
  readonly #types = new Map<string, SharedType>()

  constructor(agent: Pick<DoorAgent, 'handle' | 'mail'>) {
    this.#agent = agent
  }

  /** Throws `FABRIC_HANDLER_EXISTS` unless all handlers of the type share it. */
  add(type: string, handler: TypeHandler): Disposable {
    const known = this.#types.get(type)
    if (known !== undefined) {
      if (!handler.isShared || !known.handlers.every(({ isShared }) => isShared)) throw taken(type)
      known.handlers.push(handler)
      this.#limitMail(type, known.handlers)
    } else this.#begin(type, [handler])
    return { [Symbol.dispose]: () => this.#remove(type, handler) }
  }

  /** Whether a program other than `origin` takes a type. Undefined if the type is not handled here. */
  takes(type: string, from: AgentId, origin: object): boolean | undefined {
    return this.#types.get(type)?.handlers.some((one) => takes(one, from, origin))
  }

  #begin(type: string, handlers: TypeHandler[]): void {
    // Mail that waits is delivered as soon as there is a handler.
    this.#limitMail(type, handlers)
    try {
      const registration = this.#agent.handle(type, (message) =>
        this.#give(type, handlers, message),
      )
      this.#types.set(type, { handlers, registration })
    } catch (error) {
      this.#agent.mail.box.limitHandler(type, undefined)
      throw error
    }
  }

  #give(type: string, handlers: TypeHandler[], message: HandlerInput): unknown {
    const { from } = message
    const origin = originOf(message)
    let key = pieceKeyOf(message.payload)
    if (key === undefined) return nextOf(handlers, from, origin).handle(message)
    if (key === anyKey && isPieceType(type)) {
      const ofWhole = this.#types.get(wholeTypeOf(type))?.handlers ?? []
      key = nextOf(ofWhole, from, origin, true).piecesKey
    }
    const handler = handlers.find((one) => one.piecesKey === key && takes(one, from, origin))
    if (handler === undefined) throw programGone()
    return handler.handle(message)
  }

  #remove(type: string, handler: TypeHandler): void {
    const known = this.#types.get(type)
    const at = known?.handlers.indexOf(handler) ?? -1
    if (known === undefined || at < 0) return
    known.handlers.splice(at, 1)
    if (known.handlers.length > 0) return
    known.registration[Symbol.dispose]()
    this.#types.delete(type)
    this.#agent.mail.box.limitHandler(type, undefined)
  }

  /** Mail that no program may have waits in the inbox, and holds up no other. */
  #limitMail(type: string, handlers: readonly TypeHandler[]): void {
    const isTaken = (from: AgentId, origin?: object) =>
      handlers.some((one) => takes(one, from, origin))
    this.#agent.mail.box.limitHandler(type, isTaken)
  }
}

function takes(handler: TypeHandler, from: AgentId, origin: object | undefined): boolean {
  return (origin === undefined || origin !== handler.program) && handler.takes(from)
}

function nextOf(
  handlers: TypeHandler[],
  from: AgentId,
  origin: object | undefined,
  needsKey = false,
): TypeHandler {
  const only = handlers[0]
  if (handlers.length === 1 && !needsKey && only !== undefined && takes(only, from, origin))
    return only
  const next = handlers.findIndex(
    (handler) => takes(handler, from, origin) && (!needsKey || handler.piecesKey !== undefined),
  )
  if (next < 0) throw programGone()
  // The one that takes it goes to the end of the line.
  const [handler] = handlers.splice(next, 1) as [TypeHandler]
  handlers.push(handler)
  return handler
}

function taken(type: string): FabricError {
  const message = `another program handles "${type}"; let both share it, or use another type`
  return new FabricError('FABRIC_HANDLER_EXISTS', message, { kind: 'usage' })
}
