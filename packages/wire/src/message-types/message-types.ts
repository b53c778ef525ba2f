// The registry of message types: their names, their numbers on the wire, and the codecs of their
// payloads. Applications add and remove their own. Handlers in @myelin/fabric and permissions in
// @myelin/guard use the same names.

import { ok, type Result } from '@myelin/base'
import { WireError } from '../errors.ts'
import {
  messageTypeIdCustomMin,
  messageTypeIdMax,
  messageTypeNameBytesMax,
  messageTypesMaxDefault,
} from '../limits.ts'
import { featureTypeProblem, isFeatureType } from './feature-types.ts'
import { internalTypes } from './internal-types.ts'
import { isMessageTypeName } from './message-name.ts'
import { isPieceType, wholeTypeOf } from './piece-types.ts'

/** A message type: its name, and the codec that also validates its payload. */
export interface MessageType<Payload = unknown> {
  /** The name in kebab-case, with at most 64 bytes. */
  readonly name: string
  /**
   * A fixed number that both sides know: 64 to 65,535 for applications. Without one, sessions
   * negotiate a number.
   */
  readonly id?: number
  /** The capability bits that a peer needs to send or receive it. By default it needs none. */
  readonly capabilities?: number
  /**
   * Returns the resource of a message, such as `model/digits`. Roles and tokens can be limited to
   * resources. Must not throw.
   */
  resource?(payload: Payload): string
  /** Throws a WireError for a payload that `decode` would refuse. */
  encode(payload: Payload): Uint8Array
  /** Must not throw: a fault in a peer's payload is returned in snake_case. */
  decode(bytes: Uint8Array): Result<Payload, string>
}

/** Options of a registry. */
export interface MessageTypesOptions {
  /** Types that are always registered, may have numbers below 64 and cannot be removed. */
  readonly fixed?: readonly MessageType[]
  /**
   * Types for names that are not registered. They have no number and do not count towards
   * `typesMax`.
   */
  readonly defaults?: readonly MessageType[]
  /** How many types can be registered. The default is 1024. */
  readonly typesMax?: number
}

/** Why a program cannot give a built-in type's name to a type or contract of its own. */
export function builtInNameProblem(name: string): string {
  return `"${name}" is the name of a built-in message type; for a payload of your own, choose another name`
}

/** The message types that an agent knows. */
export class MessageTypes {
  readonly #byName = new Map<string, MessageType>()
  readonly #byId = new Map<number, MessageType>()
  readonly #fixed: ReadonlySet<string>
  readonly #defaults: ReadonlyMap<string, MessageType>
  readonly #typesMax: number
  /** The last result, because the same type is often requested again. */
  #last: MessageType | undefined
  /**
   * Changes with every registration and removal, so that others can remember the requirements of a
   * type.
   */
  revision = 0

  constructor(options: MessageTypesOptions = {}) {
    const { fixed = [], defaults = [], typesMax = messageTypesMaxDefault } = options
    this.#typesMax = typesMax
    for (const type of fixed) this.#add(type, 1)
    this.#fixed = new Set(this.#byName.keys())
    this.#defaults = new Map(defaults.map((type) => [type.name, type]))
  }

  /** Adds a type. Throws `WIRE_TYPE_INVALID`, `WIRE_TYPE_DUPLICATE` or `WIRE_TYPES_FULL`. */
  register<Payload>(type: MessageType<Payload>): void {
    this.#add(type, messageTypeIdCustomMin)
  }

  /**
   * Removes a type. Returns false if it was not registered. Throws `WIRE_TYPE_INVALID` for a fixed
   * type.
   */
  unregister(name: string): boolean {
    if (this.#fixed.has(name)) {
      throw new WireError('WIRE_TYPE_INVALID', `"${name}" is built in and cannot be removed`)
    }
    const type = this.#byName.get(name)
    if (type === undefined) return false
    this.#byName.delete(name)
    this.#last = undefined
    this.revision += 1
    if (type.id !== undefined) this.#byId.delete(type.id)
    return true
  }

  /** Returns the type with that name; undefined if it is not registered. */
  get(name: string): MessageType | undefined {
    if (this.#last?.name === name) return this.#last
    const type = this.#byName.get(name) ?? this.#defaults.get(name)
    if (type === undefined) return this.#piecesOf(name)
    this.#last = type
    return type
  }

  getById(id: number): MessageType | undefined {
    return this.#byId.get(id)
  }

  /** The names in the order of registration. */
  get names(): string[] {
    return [...this.#byName.keys()]
  }

  /** A type that names a resource has no pieces, because they could not be checked against it. */
  #piecesOf(name: string): MessageType | undefined {
    const whole = isPieceType(name) ? this.#byName.get(wholeTypeOf(name)) : undefined
    if (whole === undefined || whole.resource !== undefined) return undefined
    return { name, encode: (bytes) => bytes as Uint8Array, decode: ok }
  }

  #add(type: MessageType, idMin: number): void {
    const { name, id } = type
    if (!isMessageTypeName(name)) {
      const hint = `use kebab-case, at most ${messageTypeNameBytesMax} bytes`
      throw new WireError(
        'WIRE_TYPE_INVALID',
        `"${name}" is not a valid name for a message type; ${hint}`,
      )
    }
    if (id !== undefined && !(Number.isInteger(id) && id >= idMin && id <= messageTypeIdMax)) {
      const hint = `use ${idMin} to ${messageTypeIdMax}, or none`
      throw new WireError('WIRE_TYPE_INVALID', `${id} cannot be the id of "${name}"; ${hint}`)
    }
    if (internalTypes.has(name)) {
      throw new WireError(
        'WIRE_TYPE_INVALID',
        `"${name}" is reserved for the library; use another name`,
      )
    }
    if (this.#byName.has(name) && this.#fixed.has(name))
      throw new WireError('WIRE_TYPE_DUPLICATE', builtInNameProblem(name))
    if (this.#byName.has(name) && isFeatureType(this, name))
      throw new WireError('WIRE_TYPE_DUPLICATE', featureTypeProblem(name))
    if (this.#byName.has(name) || (id !== undefined && this.#byId.has(id))) {
      const hint = 'unregister the other type, or use another name and id'
      throw new WireError(
        'WIRE_TYPE_DUPLICATE',
        `"${name}" or its id is already registered; ${hint}`,
      )
    }
    if (this.#byName.size >= this.#typesMax) {
      const hint = 'unregister types that are not needed, or raise typesMax'
      throw new WireError(
        'WIRE_TYPES_FULL',
        `${this.#typesMax} types are registered, which is the maximum; ${hint}`,
      )
    }
    this.#byName.set(name, type)
    this.#last = undefined
    this.revision += 1
    if (id !== undefined) this.#byId.set(id, type)
  }
}
