// The functions of a PKCS#11 module that only exports C_GetFunctionList, which is all that the
// standard requires (PKCS #11 2.40 §5.4). node:ffi calls functions by name and not by address, but
// the system's libffi can do that (`ffi_call`), and is called through node:ffi.
//
// All parameters of these functions are integers or addresses of up to 64 bits. Both supported
// calling conventions pass them in 64-bit registers and slots, so one parameter type is enough.

import type { NodeFfi } from '@myelin/base/system'

/** In the order of CK_FUNCTION_LIST, which begins with an eight-byte version. */
const places = {
  C_Initialize: 0,
  C_Finalize: 1,
  C_GetSlotList: 4,
  C_GetTokenInfo: 6,
  C_GetMechanismList: 7,
  C_OpenSession: 12,
  C_CloseSession: 13,
  C_Login: 18,
  C_DestroyObject: 22,
  C_GetAttributeValue: 24,
  C_FindObjectsInit: 26,
  C_FindObjects: 27,
  C_FindObjectsFinal: 28,
  C_SignInit: 42,
  C_Sign: 43,
  C_GenerateKeyPair: 59,
} as const

export type CryptokiName = keyof typeof places
export type CryptokiFunctions = Readonly<
  Record<CryptokiName, (...args: readonly (bigint | number)[]) => bigint>
>

/** FFI_DEFAULT_ABI in ffitarget.h. */
const conventions: Readonly<Partial<Record<string, number>>> = { x64: 2, arm64: 1 }
const libraries =
  process.platform === 'darwin'
    ? ['libffi.dylib']
    : ['libffi.so.8', 'libffi.so.7', 'libffi.so.6', 'libffi.so']

const wordBytes = 8
const argumentsMax = 8
const isLittleEndian = true

/** Throws if the module has no such list, or the system has no libffi. */
export function listedFunctions(ffi: NodeFfi, path: string): CryptokiFunctions {
  const convention = conventions[process.arch]
  if (convention === undefined)
    throw new Error(
      `the module exports no functions by name, which is only supported on x64 and arm64`,
    )
  const library = ffi.dlopen(path, {
    C_GetFunctionList: { arguments: ['pointer'], return: 'uint64' },
  })
  const found = new BigUint64Array(1)
  const returned = library.functions.C_GetFunctionList(ffi.getRawPointer(found.buffer))
  const list = found[0] ?? 0n
  if (returned !== 0n || list === 0n) throw new Error(`C_GetFunctionList returned ${returned}`)
  const caller = new Caller(ffi, convention)
  const functions = Object.entries(places).map(([name, place]) => {
    const address = ffi.getUint64(list, wordBytes * (1 + place))
    // Each function references the library, because it must not be unloaded before them.
    const call = (...args: readonly (bigint | number)[]) => library && caller.call(address, args)
    return [name, call]
  })
  return Object.fromEntries(functions) as CryptokiFunctions
}

/** Calls `ffi_call`, with memory for one call at a time. */
class Caller {
  readonly #libffi: ReturnType<typeof openLibffi>
  readonly #convention: number
  /**
   * ffi_cif (32 bytes, slightly more on arm64), result, arguments, their addresses and their types,
   * with 64 bytes each.
   */
  readonly #memory = new ArrayBuffer(5 * 64)
  readonly #view = new DataView(this.#memory)
  readonly #base: bigint

  constructor(ffi: NodeFfi, convention: number) {
    this.#libffi = openLibffi(ffi)
    this.#convention = convention
    this.#base = ffi.getRawPointer(this.#memory)
    for (let i = 0; i < argumentsMax; i += 1) {
      this.#put(192 + i * wordBytes, this.#base + BigInt(128 + i * wordBytes))
      this.#put(256 + i * wordBytes, this.#libffi.word)
    }
  }

  call(address: bigint, args: readonly (bigint | number)[]): bigint {
    if (address === 0n || args.length > argumentsMax) throw new RangeError('no such function')
    const at = (offset: number) => this.#base + BigInt(offset)
    const { prepare, call, word } = this.#libffi
    for (const [i, arg] of args.entries()) this.#put(128 + i * wordBytes, BigInt(arg))
    const status = prepare(at(0), this.#convention, args.length, word, at(256))
    if (status !== 0) throw new Error(`ffi_prep_cif returned ${status}`)
    call(at(0), address, at(64), at(192))
    return this.#view.getBigUint64(64, isLittleEndian)
  }

  #put(at: number, value: bigint): void {
    this.#view.setBigUint64(at, value, isLittleEndian)
  }
}

function openLibffi(ffi: NodeFfi) {
  for (const name of libraries) {
    try {
      const library = ffi.dlopen(name, {
        ffi_prep_cif: {
          arguments: ['pointer', 'uint32', 'uint32', 'pointer', 'pointer'],
          return: 'int32',
        },
        ffi_call: { arguments: ['pointer', 'pointer', 'pointer', 'pointer'], return: 'void' },
      })
      const { ffi_prep_cif: prepare, ffi_call: call } = library.functions
      return { library, prepare, call, word: ffi.dlsym(library.lib, 'ffi_type_uint64') }
    } catch {
      // Try the next name.
    }
  }
  throw new Error('the system has no libffi')
}
