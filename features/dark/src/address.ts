// The names of dark domains. A name is the public key of an agent, so it needs no directory that vouches
// for it. The format is that of onion addresses (rend-spec-v3 §6) with a constant of our own:
//
//   name = base32(public key(32) · SHA3-256(label · public key · version)[0..2] · version(1)) · ".dark"
//
// In front of the name can be the key of a caller, for domains that not everyone may call:
//
//   base32(key(28) · SHA3-256(label · key)[0..2]) · "." · name

import { concatBytes, equalBytes, err, ok, type Result, utf8Encode } from '@myelin/base'
import { isAcceptableEd25519, sha3 } from '@myelin/crypto'
import { decodeBase32, encodeBase32 } from './base32.ts'

/** What distinguishes a family of addresses. */
export interface AddressForm {
  readonly label: string
  readonly version: number
  readonly ending: string
}

export const darkForm: AddressForm = { label: '.dark checksum', version: 1, ending: '.dark' }

/** What a name says. */
export interface DarkName {
  /** The public key of the agent. */
  readonly publicKey: Uint8Array
  /** The key of the caller, if the name contains one. */
  readonly callerKey?: Uint8Array
}

/**
 * Why a name is refused. `dark_name_checksum` means that letters are missing or changed, and
 * `dark_name_key` that no agent can have this key.
 */
export type DarkNameFault =
  | 'dark_name_form'
  | 'dark_name_version'
  | 'dark_name_checksum'
  | 'dark_name_key'

export const callerKeyBytes = 28
const publicKeyBytes = 32
const checksumBytes = 2
const callerLabel = '.dark caller checksum'

/** Returns the name of the agent with this Ed25519 key. */
export function encodeDarkName(
  { publicKey, callerKey }: DarkName,
  form: AddressForm = darkForm,
): string {
  const end = Uint8Array.of(form.version)
  const bytes = concatBytes(publicKey, checksum(form.label, publicKey, end), end)
  const name = encodeBase32(bytes) + form.ending
  if (callerKey === undefined) return name
  return `${encodeBase32(concatBytes(callerKey, checksum(callerLabel, callerKey)))}.${name}`
}

/** Reads a name, in capitals or not. */
export function decodeDarkName(
  text: string,
  form: AddressForm = darkForm,
): Result<DarkName, DarkNameFault> {
  const lower = text.toLowerCase()
  if (!lower.endsWith(form.ending)) return err('dark_name_form')
  const labels = lower.slice(0, -form.ending.length).split('.')
  const [own = '', given, ...others] = labels.reverse()
  const bytes = own.length === 56 ? decodeBase32(own) : undefined
  if (bytes === undefined || others.length > 0) return err('dark_name_form')
  const publicKey = bytes.subarray(0, publicKeyBytes)
  const end = bytes.subarray(publicKeyBytes + checksumBytes)
  if (end[0] !== form.version) return err('dark_name_version')
  const sum = bytes.subarray(publicKeyBytes, publicKeyBytes + checksumBytes)
  if (!equalBytes(sum, checksum(form.label, publicKey, end))) return err('dark_name_checksum')
  if (!isAcceptableEd25519(publicKey)) return err('dark_name_key')
  if (given === undefined) return ok({ publicKey })
  const callerKey = readCallerKey(given)
  return callerKey.ok ? ok({ publicKey, callerKey: callerKey.value }) : callerKey
}

/** True for a text that is meant as a name, whether it is right or not. */
export function isDarkName(text: string): boolean {
  return /\.dark$/iu.test(text)
}

function readCallerKey(text: string): Result<Uint8Array, DarkNameFault> {
  const bytes = text.length === 48 ? decodeBase32(text) : undefined
  if (bytes === undefined) return err('dark_name_form')
  const key = bytes.subarray(0, callerKeyBytes)
  const isWhole = equalBytes(bytes.subarray(callerKeyBytes), checksum(callerLabel, key))
  return isWhole ? ok(key) : err('dark_name_checksum')
}

function checksum(label: string, ...parts: readonly Uint8Array[]): Uint8Array {
  return sha3(concatBytes(utf8Encode(label), ...parts)).subarray(0, checksumBytes)
}
