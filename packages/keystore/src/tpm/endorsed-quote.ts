// A quote for a verifier that has never seen this machine. The TPM's maker has certified its
// endorsement key, and the TPM decrypts a credential for that key only if the attestation key that
// the credential names is in the same TPM (TPM 2.0 Library, Part 1, §24). Both keys are derived from
// the TPM's seed each time, so nothing is stored.

import { KeystoreError } from '../errors.ts'
import type { Quote } from './quote.ts'
import { quoteWith } from './tpm-keys.ts'
import { TpmTools, type TpmToolsOptions } from './tpm-tools.ts'

/** What a TPM shows before it is challenged. */
export interface TpmEndorsement {
  /** The SPKI of the endorsement key, which is RSA-2048. */
  readonly endorsementKey: Uint8Array
  /** Its certificate in DER, if the maker has stored one. */
  readonly certificate: Uint8Array | undefined
  /** The TPM2B_PUBLIC of the attestation key. */
  readonly attestationKey: Uint8Array
}

/** A TPM with its endorsement key and an attestation key. */
export interface EndorsedTpm extends TpmEndorsement, AsyncDisposable {
  /** Returns the secret of a credential in the form of `tpm2 makecredential`. */
  activate(credential: Uint8Array): Promise<Uint8Array>
  quote(nonce: Uint8Array, pcrs: readonly number[]): Promise<Quote>
}

/** Where the certificate of the RSA key is, by the TCG's EK Credential Profile. */
const certificateIndex = '0x1c00002'
const attributes = 'fixedtpm|fixedparent|sensitivedataorigin|userwithauth|noda|restricted|sign'

/** Throws `KEYSTORE_UNAVAILABLE` without tpm2-tools, and `KEYSTORE_PLACE` without a TPM. */
export async function endorsedTpm(options: TpmToolsOptions = {}): Promise<EndorsedTpm> {
  const tools = await TpmTools.open(options)
  const [ek, ak] = [tools.path('ek.ctx'), tools.path('ak.ctx')]
  try {
    await tools.run(['createek', '-G', 'rsa', '-c', ek, '-f', 'der', '-u', tools.path('ek.der')])
    const scheme = ['-G', 'ecc256:ecdsa-sha256:null', '-a', attributes]
    await tools.run(['createprimary', '-Q', '-C', 'e', ...scheme, '-c', ak])
    await tools.run(['readpublic', '-Q', '-c', ak, '-o', tools.path('ak.pub')])
    return {
      endorsementKey: await tools.read('ek.der'),
      certificate: await storedCertificate(tools),
      attestationKey: await tools.read('ak.pub'),
      activate: (credential) => tools.exclusive(() => activate(tools, credential)),
      quote: (nonce, pcrs) => tools.exclusive(() => quoteWith(tools, ak, { nonce, pcrs })),
      [Symbol.asyncDispose]: () => tools.close(),
    }
  } catch (error) {
    await tools.close()
    throw error
  }
}

async function storedCertificate(tools: TpmTools): Promise<Uint8Array | undefined> {
  try {
    await tools.run(['nvread', certificateIndex, '-o', tools.path('ek.crt')])
  } catch (error) {
    if (error instanceof KeystoreError && error.code === 'KEYSTORE_REFUSED') return undefined
    throw error
  }
  // Some makers fill the rest of the index. The DER of a certificate has a length of two bytes.
  const stored = await tools.read('ek.crt')
  return stored.subarray(0, 4 + 256 * (stored[2] ?? 0) + (stored[3] ?? 0))
}

async function activate(tools: TpmTools, credential: Uint8Array): Promise<Uint8Array> {
  const session = tools.path('session.ctx')
  const keys = ['-c', tools.path('ak.ctx'), '-C', tools.path('ek.ctx'), '-P', `session:${session}`]
  const files = ['-i', await tools.write('credential', credential), '-o', tools.path('secret')]
  await tools.run(['startauthsession', '--policy-session', '-S', session])
  try {
    await tools.run(['policysecret', '-Q', '-S', session, '-c', 'e'])
    await tools.run(['activatecredential', '-Q', ...keys, ...files])
    return await tools.read('secret')
  } finally {
    // A TPM has room for few sessions. This fails if the TPM has ended it already.
    await tools.run(['flushcontext', session]).catch(() => {})
  }
}
