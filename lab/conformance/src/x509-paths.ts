// Certification paths in folders: the first series of NIST's path validation tests, and those of the German BSI.

import { existsSync, globSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type CertificatePolicy,
  CertificateVerifier,
  decodePem,
  legacyAlgorithms,
  type RevocationMode,
} from '@myelin/identity/x509'
import { failed, judge, readJson, type Verdict } from './crypto-vectors.ts'
import { policiesOf } from './policy-model.ts'
import type { CaseOutcome, Suite } from './suite.ts'
import { isFaultFor } from './x509-reasons.ts'

interface PathCase {
  readonly anchors: readonly Uint8Array[]
  readonly leaf: Uint8Array
  readonly others: readonly Uint8Array[]
  readonly crls: readonly Uint8Array[]
  readonly nowMs: number
  readonly revocation: RevocationMode
  readonly policy: CertificatePolicy
}

/** Why the product refuses the path; undefined where it accepts it. */
function faultOf(path: PathCase): string | undefined {
  const { anchors, revocation, nowMs } = path
  const verifier = new CertificateVerifier({
    clock: { wallMs: () => nowMs },
    anchors,
    policy: { profile: 'plain', algorithms: legacyAlgorithms, ...path.policy },
    revocation,
  })
  for (const crl of path.crls) verifier.updateCrl(crl)
  const result = verifier.verify([path.leaf, ...path.others], { purpose: 'any' })
  return result.ok ? undefined : result.fault
}

function compare(fault: string | undefined, isValid: boolean): Verdict {
  if ((fault === undefined) === isValid) return true
  return failed(fault === undefined ? 'accepted, must be refused' : `refused: ${fault}`)
}

/** A refusal for another reason than the expected one would hide a check that is missing. */
function compareReason(path: PathCase, reason: string): Verdict {
  const fault = faultOf(path)
  if (fault === undefined || reason === 'Verified') return compare(fault, reason === 'Verified')
  if (isFaultFor(reason, fault)) return true
  // Some certificates also break a rule for issuers, which is checked first.
  if (fault.startsWith('issuance_') && path.policy.isStrict !== false)
    return compareReason({ ...path, policy: { ...path.policy, isStrict: false } }, reason)
  return failed(`refused with ${fault}, expected: ${reason}`)
}

const nistTime = Date.UTC(2018, 3, 1, 9, 30, 33)

/** No certificate names it. */
const otherPolicy = '2.999.1'

export const nistPkits: Suite = {
  name: 'x509-nist-pkits',
  describes: "NIST's path validation tests, first series: paths, policies and revocation lists",
  *run(directory) {
    const expectedPath = join(directory, 'expected.json')
    if (!existsSync(expectedPath)) return
    const expected = readJson<Readonly<Record<string, string>>>(expectedPath)
    for (const [name, status] of Object.entries(expected)) {
      yield judge(name, name, () => {
        const path = nistCase(directory, name)
        return status === 'Verified' ? checkPolicies(path) : compareReason(path, status)
      })
    }
  },
}

/** A path that is valid but for its policies has a verdict for each policy that one may ask for. */
function checkPolicies(path: PathCase): Verdict {
  const model = policiesOf(path.leaf, path.others)
  if (model === undefined) return compare(faultOf(path), true)
  for (const wanted of [undefined, otherPolicy, ...model.named]) {
    for (const isExplicit of [false, true]) {
      const policies = wanted === undefined ? undefined : [wanted]
      const fault = faultOf({ ...path, policy: { ...path.policy, policies, isExplicit } })
      if (fault !== undefined && fault !== 'certificate_policy') return compare(fault, true)
      const verdict = compare(fault, model.isValid(wanted, isExplicit))
      if (verdict !== true) return verdict
    }
  }
  return true
}

function nistCase(directory: string, name: string): PathCase {
  const files = (pattern: string) => read(join(directory, name), pattern)
  return {
    anchors: read(directory, 'root.crt'),
    leaf: files('end.crt')[0] as Uint8Array,
    others: files('int*.crt'),
    crls: [...read(directory, 'root.crl'), ...files('*.crl')],
    nowMs: nistTime,
    revocation: 'hard',
    // Certificates of 2001, without the rules that came later.
    policy: { isStrict: false },
  }
}

const bsiTime = Date.UTC(2017, 7, 19, 12)
const bsiRefused: Readonly<Record<string, string>> = {
  // Botan refuses these extensions for policies as unknown, and Myelin processes them.
  ext_14: 'issuance_policy_mapping',
  ext_18: 'certificate_policy',
  // The name constraints stand in the leaf, where they constrain nothing.
  ext_15: 'issuance_not_authority',
  // The file itself marks its verdict as wrong.
  ext_17: 'issuance_criticality',
}

export const bsi: Suite = {
  name: 'x509-bsi',
  describes: 'certification path validation tests of the German BSI',
  *run(directory) {
    const expectedPath = join(directory, 'expected.txt')
    if (!existsSync(expectedPath)) return
    for (const line of readFileSync(expectedPath, 'utf8').split('\n')) {
      const [name = '', status] = line.split('$')
      if (status === undefined) continue
      yield* checkBsi(directory, name, bsiRefused[name] ?? status)
    }
  },
}

function* checkBsi(directory: string, name: string, reason: string): Generator<CaseOutcome> {
  yield judge(name, name, () => {
    const path = bsiCase(join(directory, name), name.includes('CRL'))
    // Where names are ambiguous the order may matter, and must not: each certificate comes first once.
    for (const first of [0, ...path.others.keys()]) {
      const others = [...path.others.slice(first), ...path.others.slice(0, first)]
      const verdict = compareReason({ ...path, others }, reason)
      if (verdict !== true) return verdict
    }
    return true
  })
}

function bsiCase(folder: string, isAboutRevocation: boolean): PathCase {
  const certificates = readdirSync(folder).filter((file) => file.endsWith('.crt'))
  const one = (part: string) => certificates.filter((file) => file.includes(part)).flatMap(inFolder)
  const inFolder = (file: string) => read(folder, file)
  return {
    anchors: one('.TA.'),
    leaf: one('.TC.')[0] as Uint8Array,
    others: certificates.filter((file) => !/\.T[AC]\./.test(file)).flatMap(inFolder),
    crls: read(folder, 'crls/*.crl'),
    nowMs: bsiTime,
    revocation: isAboutRevocation ? 'hard' : 'off',
    // Two of the valid paths leave them out on purpose.
    policy: { needsKeyIds: false },
  }
}

/** The DER of files, which may be PEM. */
function read(folder: string, pattern: string): Uint8Array[] {
  return globSync(pattern, { cwd: folder })
    .sort()
    .flatMap((file) => {
      const bytes = new Uint8Array(readFileSync(join(folder, file)))
      if (bytes[0] === 0x30) return [bytes]
      const text = new TextDecoder().decode(bytes)
      const certificates = decodePem('CERTIFICATE', text)
      const decoded = certificates.ok ? certificates : decodePem('X509 CRL', text)
      return decoded.ok ? decoded.value : [bytes]
    })
}
