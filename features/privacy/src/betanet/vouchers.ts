// Payments of Betanet 1.1 (§9), as far as a payee checks them: keyset id(32) · secret(32) · signature(64). The
// signers of a mint make one signature of Ed25519 together (FROST). The text does not say what it covers; here it is
// the first 64 bytes.

import { compareBytes, concatBytes, equalBytes } from '@myelin/base'
import { sha256, verifyEd25519 } from '@myelin/crypto'
import { isWorkDone } from '@myelin/crypto/work'

export interface Mint {
  /** The public key of each signer. */
  readonly signers: readonly Uint8Array[]
  /** How many of them sign a voucher. */
  readonly threshold: number
  /** The key that verifies what they sign together. */
  readonly groupKey: Uint8Array
}

export type MintFault = 'mint_signers' | 'mint_threshold' | 'mint_work'
export type VoucherFault = 'voucher_length' | 'voucher_mint' | 'voucher_signature'

export const voucherBytes = 128
const advertBits = 22
const redeemSatoshisMin = 10_000

export function keysetId({ signers }: Pick<Mint, 'signers'>): Uint8Array {
  return sha256(concatBytes(...signers.toSorted(compareBytes)))
}

/** What a mint passes to `findWork`, with 22 bits, before it announces itself. */
export function advertTask(mint: Mint): Uint8Array {
  return concatBytes(keysetId(mint), mint.groupKey)
}

export function judgeMint(mint: Mint, work: Uint8Array): MintFault | undefined {
  if (new Set(mint.signers.map((key) => key.join())).size < 5) return 'mint_signers'
  if (mint.threshold !== 3) return 'mint_threshold'
  return isWorkDone(advertTask(mint), work, advertBits) ? undefined : 'mint_work'
}

/** `mints` are those that you trust. Whether a voucher was spent before is for its mint to say. */
export function judgeVoucher(
  voucher: Uint8Array,
  mints: readonly Mint[],
): VoucherFault | undefined {
  if (voucher.length !== voucherBytes) return 'voucher_length'
  const mint = mints.find((one) => equalBytes(keysetId(one), voucher.subarray(0, 32)))
  if (mint === undefined) return 'voucher_mint'
  return verifyEd25519(mint.groupKey, voucher.subarray(0, 64), voucher.subarray(64))
    ? undefined
    : 'voucher_signature'
}

export function mayRedeem(satoshis: number): boolean {
  return satoshis >= redeemSatoshisMin
}
