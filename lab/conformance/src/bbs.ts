// The fixtures of draft-irtf-cfrg-bbs-signatures, through the thread that credentials use. Signing is deterministic, so a
// valid signature also has to be reproduced.

import { globSync } from 'node:fs'
import { join } from 'node:path'
import { equalBytes } from '@myelin/base'
import { type BbsSuite, type BbsThread, bbsThread } from '@myelin/bbs'
import { hex, readJson } from './crypto-vectors.ts'
import type { AsyncSuite } from './suite.ts'

interface Fixture {
  readonly caseName: string
  readonly header: string
  readonly messages: readonly string[]
  readonly signature: string
  readonly result: { readonly valid: boolean }
}

interface SignatureFixture extends Fixture {
  readonly signerKeyPair: { readonly secretKey: string; readonly publicKey: string }
}

interface ProofFixture extends Fixture {
  readonly signerPublicKey: string
  readonly presentationHeader: string
  readonly disclosedIndexes: readonly number[]
  readonly proof: string
}

export const bbs: AsyncSuite = {
  name: 'bbs',
  describes: 'BBS signatures and proofs with BLS12-381',
  async *run(directory) {
    await using thread = bbsThread()
    const pattern = 'bls12-381-{sha,shake}-256/{signature,proof}/*.json'
    for (const path of globSync(pattern, { cwd: directory }).sort()) {
      const [folder = '', kind] = path.split(/[\\/]/)
      const ciphersuite = folder.toUpperCase() as BbsSuite
      const fixture = readJson<SignatureFixture & ProofFixture>(join(directory, path))
      const isValid = await (kind === 'proof' ? isProof : isSignature)(thread, ciphersuite, fixture)
      const about = { file: `${folder}/${kind}`, name: fixture.caseName }
      yield isValid === fixture.result.valid
        ? { ...about, outcome: 'passed' }
        : { ...about, outcome: 'failed', reason: isValid ? 'it was accepted' : 'it was refused' }
    }
  },
}

async function isSignature(thread: BbsThread, ciphersuite: BbsSuite, fixture: SignatureFixture) {
  const { publicKey, secretKey } = fixture.signerKeyPair
  const [header, signature] = [hex(fixture.header), hex(fixture.signature)]
  const messages = fixture.messages.map(hex)
  const signed = { ciphersuite, header, messages, publicKey: hex(publicKey) }
  const isVerified = await thread.run('verifySignature', { ...signed, signature })
  if (!isVerified || !fixture.result.valid) return isVerified
  return equalBytes(await thread.run('sign', { ...signed, secretKey: hex(secretKey) }), signature)
}

function isProof(thread: BbsThread, ciphersuite: BbsSuite, fixture: ProofFixture) {
  return thread.run('verifyProof', {
    ciphersuite,
    publicKey: hex(fixture.signerPublicKey),
    proof: hex(fixture.proof),
    header: hex(fixture.header),
    presentationHeader: hex(fixture.presentationHeader),
    disclosedMessageIndexes: fixture.disclosedIndexes,
    disclosedMessages: fixture.disclosedIndexes.map((at) => hex(fixture.messages[at] ?? '')),
  })
}
