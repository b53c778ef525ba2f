// Calls the C_* functions of a PKCS#11 module (OASIS PKCS #11 2.40 and 3.0) directly with node:ffi,
// without an add-on or an install script. Every call blocks, so this runs in a worker thread.
//
// Native code does not check lengths. So everything that a module reads or writes is in memory that
// is allocated for one task, and its lengths are checked here. It is wiped after the task, so no
// PIN remains.

import { isError } from '@myelin/base'
import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'
import { KeystoreError } from '../errors.ts'
import { type CryptokiFunctions, type CryptokiName, listedFunctions } from './function-list.ts'

const ulong = 'uint64'
const address = 'pointer'
const definitions = {
  C_Initialize: { arguments: [address], return: ulong },
  C_Finalize: { arguments: [address], return: ulong },
  C_GetSlotList: { arguments: ['uint8', address, address], return: ulong },
  C_GetTokenInfo: { arguments: [ulong, address], return: ulong },
  C_GetMechanismList: { arguments: [ulong, address, address], return: ulong },
  C_OpenSession: { arguments: [ulong, ulong, address, address, address], return: ulong },
  C_CloseSession: { arguments: [ulong], return: ulong },
  C_Login: { arguments: [ulong, ulong, address, ulong], return: ulong },
  C_GenerateKeyPair: {
    arguments: [ulong, address, address, ulong, address, ulong, address, address],
    return: ulong,
  },
  C_FindObjectsInit: { arguments: [ulong, address, ulong], return: ulong },
  C_FindObjects: { arguments: [ulong, address, ulong, address], return: ulong },
  C_FindObjectsFinal: { arguments: [ulong], return: ulong },
  C_GetAttributeValue: { arguments: [ulong, ulong, address, ulong], return: ulong },
  C_DestroyObject: { arguments: [ulong, ulong], return: ulong },
  C_SignInit: { arguments: [ulong, address, ulong], return: ulong },
  C_Sign: { arguments: [ulong, address, ulong, address, address], return: ulong },
} as const satisfies Record<CryptokiName, unknown>

/** A return value other than CKR_OK (0). */
export class CryptokiFault extends Error {
  readonly returned: number
  readonly call: CryptokiName

  constructor(call: CryptokiName, returned: number) {
    super(`${call} returned 0x${returned.toString(16)}`)
    this.call = call
    this.returned = returned
  }
}

export class Cryptoki {
  readonly #ffi: NodeFfi
  /** The whole library. Its functions are valid as long as it is referenced. */
  readonly #library: { readonly functions: CryptokiFunctions }

  constructor(ffi: NodeFfi, library: { readonly functions: CryptokiFunctions }) {
    this.#ffi = ffi
    this.#library = library
  }

  /** Loads the module. Throws `KEYSTORE_UNAVAILABLE`. */
  static load(path: string): Cryptoki {
    if (process.platform === 'win32' || !is64Bit)
      throw unavailable(
        `PKCS#11 needs a 64-bit Unix system and does not work on ${process.platform}`,
      )
    const ffi = loadNodeFfi()
    if (ffi === undefined) {
      const hint = 'use Node.js 26.1 or newer, without --no-experimental-ffi'
      throw unavailable(`this process has no node:ffi, which PKCS#11 needs; ${hint}`)
    }
    try {
      return new Cryptoki(ffi, openModule(ffi, path))
    } catch (cause) {
      const reason = isError(cause) ? cause.message : String(cause)
      const hint = 'check its path, and that its package is installed (Debian: softhsm2, opensc)'
      throw unavailable(`the PKCS#11 module ${path} cannot be used (${reason}); ${hint}`, cause)
    }
  }

  /** Calls a function. All arguments are numbers, handles or addresses. Throws `CryptokiFault`. */
  call(name: CryptokiName, ...args: readonly (bigint | number)[]): void {
    const kinds: readonly string[] = definitions[name].arguments
    const native = args.map((arg, i) => (kinds[i] === 'uint8' ? Number(arg) : BigInt(arg)))
    const returned = Number(this.#library.functions[name](...native))
    if (returned !== 0) throw new CryptokiFault(name, returned)
  }

  /** Runs a task with zeroed memory of its own, which is wiped afterwards. */
  withMemory<Result>(bytes: number, task: (memory: Memory) => Result): Result {
    const buffer = new ArrayBuffer(bytes)
    try {
      return task(new Memory(buffer, this.#ffi.getRawPointer(buffer)))
    } finally {
      new Uint8Array(buffer).fill(0)
    }
  }
}

function openModule(ffi: NodeFfi, path: string): { readonly functions: CryptokiFunctions } {
  try {
    return ffi.dlopen(path, definitions) as { readonly functions: CryptokiFunctions }
  } catch (error) {
    // The functions are not exported by name. The standard only requires the list.
    // biome-ignore lint/plugin: the text is that of the system's loader
    const isThere = isError(error) && /symbol/i.test(error.message)
    if (!isThere) throw error
    return { functions: listedFunctions(ffi, path) }
  }
}

const is64Bit = ['x64', 'arm64', 'riscv64', 'loong64', 'ppc64', 's390x'].includes(process.arch)
const isLittleEndian = new Uint8Array(Uint32Array.of(1).buffer)[0] === 1

/** One attribute: a number (CK_ULONG), a boolean (CK_BBOOL) or bytes. */
export type AttributeValue = number | boolean | Uint8Array
export type Template = readonly (readonly [type: number, value: AttributeValue])[]

const ulongBytes = 8
/** CK_ATTRIBUTE: type, pointer, length. */
const attributeBytes = 3 * ulongBytes

/** Memory that a module can access. Places in it are fixed and aligned to eight bytes. */
export class Memory {
  readonly #buffer: ArrayBuffer
  readonly #view: DataView
  readonly #base: bigint
  #used = 0

  constructor(buffer: ArrayBuffer, base: bigint) {
    this.#buffer = buffer
    this.#view = new DataView(buffer)
    this.#base = base
  }

  /** Reserves zeroed bytes. Throws `RangeError` if there is no room. */
  room(bytes: number): Place {
    const at = this.#used
    this.#used += Math.ceil(bytes / ulongBytes) * ulongBytes
    if (!(bytes >= 0) || this.#used > this.#buffer.byteLength)
      throw new RangeError(`${bytes} bytes do not fit into the memory of this call`)
    return { at, address: this.#base + BigInt(at), bytes }
  }

  put(value: Uint8Array): Place {
    const place = this.room(value.length)
    new Uint8Array(this.#buffer).set(value, place.at)
    return place
  }

  putUlong(value: number): Place {
    const place = this.room(ulongBytes)
    this.#view.setBigUint64(place.at, BigInt(value), isLittleEndian)
    return place
  }

  /** Writes the array of CK_ATTRIBUTE for a template. */
  putTemplate(template: Template): Place {
    const values = template.map(([, value]) => this.#putValue(value))
    const place = this.room(template.length * attributeBytes)
    for (const [i, [type]] of template.entries()) {
      const { address: valueAddress, bytes } = values[i] as Place
      const at = place.at + i * attributeBytes
      this.#view.setBigUint64(at, BigInt(type), isLittleEndian)
      this.#view.setBigUint64(at + ulongBytes, valueAddress, isLittleEndian)
      this.#view.setBigUint64(at + 2 * ulongBytes, BigInt(bytes), isLittleEndian)
    }
    return place
  }

  /** Writes a CK_MECHANISM without a parameter. */
  putMechanism(mechanism: number): Place {
    const place = this.room(3 * ulongBytes)
    this.#view.setBigUint64(place.at, BigInt(mechanism), isLittleEndian)
    return place
  }

  setUlong({ at }: Place, index: number, value: bigint): void {
    this.#view.setBigUint64(at + index * ulongBytes, value, isLittleEndian)
  }

  ulongAt({ at }: Place, index = 0): bigint {
    return this.#view.getBigUint64(at + index * ulongBytes, isLittleEndian)
  }

  /** Returns up to `count` of them, but not more than there was room for. */
  ulongsAt(place: Place, count: bigint): bigint[] {
    const length = Math.min(Number(count), place.bytes / ulongBytes)
    return Array.from({ length }, (_, i) => this.ulongAt(place, i))
  }

  /** Returns a copy. A length that exceeds the available room is refused. */
  bytesAt({ at, bytes }: Place, length: number = bytes): Uint8Array {
    if (!(length >= 0 && length <= bytes))
      throw new RangeError(`the module says that it wrote ${length} bytes where ${bytes} fit`)
    return new Uint8Array(this.#buffer).slice(at, at + length)
  }

  #putValue(value: AttributeValue): Place {
    if (typeof value === 'number') return this.putUlong(value)
    return this.put(typeof value === 'boolean' ? Uint8Array.of(value ? 1 : 0) : value)
  }
}

export interface Place {
  readonly at: number
  readonly address: bigint
  readonly bytes: number
}

function unavailable(message: string, cause?: unknown): KeystoreError {
  return new KeystoreError('KEYSTORE_UNAVAILABLE', message, { cause, kind: 'usage' })
}
