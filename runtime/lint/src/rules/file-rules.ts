// Rules about the files that decide what an agent runs and whom it trusts, and about its certificates.

import { X509Certificate } from 'node:crypto'
import { stat } from 'node:fs/promises'
import { isNearItsEnd, restingCertificate, spanText } from '@myelin/node/inspection'
import { foreignWriterOf } from '@myelin/transport'
import { rsaBitsMin } from '../model/limits.ts'
import type { Finding, Judge, Rule } from '../model/rule.ts'
import { type Judged, notApplicable, notChecked } from '../model/subject.ts'
import { findingsOf, healthOf } from './health-findings.ts'
import { eachFile, requireModes, textOf } from './named-files.ts'

const trustFileSettings = [
  ...['keys.caFile', 'access.cedarFile', 'certificates.anchorsFile', 'tls.caFile'],
  ...['mesh.keyFile', 'audit.rekorKeyFile', 'audit.timestampRootFile'],
]
const ownChainSettings = ['tls.certificateFile', 'certificates.chainFile']
const authoritySettings = ['tls.caFile', 'certificates.anchorsFile', 'keys.caFile']

export const fileRules: readonly Rule[] = [
  {
    id: 'file-writable',
    severity: 'critical',
    summary: 'Other users can change a configuration, a policy, a list of authorities or the home.',
    mend: 'Check its content, and take away their access.',
    judges: [
      async (subject) => {
        const { documents, home } = subject
        const files = [...documents.map(({ file }) => file), ...(home === undefined ? [] : [home])]
        if (files.length === 0) notApplicable('there is no file')
        const found = files.map(async (file) => {
          const finding = await writable(file, subject)
          const place = documents.find((one) => one.file === file)?.placeOf([]) ?? { file }
          return finding === undefined ? [] : [{ ...finding, place }]
        })
        return (await Promise.all(found)).flat()
      },
      ...writableFiles(trustFileSettings),
    ],
  },
  {
    id: 'unsafe-code',
    severity: 'critical',
    summary: 'Other users can change a native library that the agent loads.',
    mend: 'Install the library again, in a folder that only root can write.',
    judges: writableFiles(['keys.modulePath', 'quic.opensslFile']),
  },
  {
    id: 'weak-certificate',
    severity: 'error',
    summary: `A certificate has an RSA key below ${rsaBitsMin} bits, a small curve, or a signature with SHA-1 or MD5.`,
    mend: 'Replace it with one that has Ed25519, P-256 or a longer RSA key, and SHA-256.',
    judges: eachCertificate([...ownChainSettings, ...authoritySettings], weaknessOf),
  },
  {
    id: 'certificate-expiry',
    severity: 'error',
    summary: 'A certificate of the agent has expired, is not valid yet, or ends soon.',
    mend: 'Renew it, then run: myelin config reload',
    judges: [
      ...eachCertificate(ownChainSettings, expiryOf),
      shownCertificate((check) => check === 'expiry'),
    ],
  },
  {
    id: 'certificate-refused',
    severity: 'error',
    summary:
      'The certificate of the agent is revoked, its issuer is distrusted, or its renewal fails.',
    mend: 'See what helps: myelin doctor',
    judges: [shownCertificate((check) => check !== 'expiry')],
  },
]

function writableFiles(settings: readonly string[]): Judge[] {
  return eachFile(settings, async ({ setting, path }, subject) => {
    const finding = await writable(path, subject)
    return finding && { ...finding, setting }
  })
}

/** The agent runs as the owner of its home, who need not be the user of the linter. */
async function writable(path: string, { home, saw }: Judged): Promise<Finding | undefined> {
  requireModes()
  const writer = await foreignWriterOf(path, { uid: (await stat(home ?? path)).uid })
  saw(`read the permissions of ${path}`)
  return (
    writer && {
      message: `${path} ${writer.problem}.`,
      mend: `Check its content, then run: ${writer.mend}`,
    }
  )
}

function eachCertificate(
  settings: readonly string[],
  judge: (certificate: X509Certificate, subject: Judged) => Finding | undefined,
): Judge[] {
  return eachFile(settings, async ({ setting, path }, subject) => {
    const text = await textOf(path, subject)
    const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g)
    if (blocks === null) notChecked(`${path} has no certificate`)
    return blocks.flatMap((block, at) => {
      const which = `Certificate ${at + 1} of ${path}`
      const finding = judge(parsed(block, which), subject)
      if (finding === undefined) return []
      return [{ ...finding, setting, message: `${which} ${finding.message}` }]
    })
  })
}

function parsed(certificate: string, which: string): X509Certificate {
  try {
    return new X509Certificate(certificate)
  } catch {
    return notChecked(`${which} cannot be read`)
  }
}

function weaknessOf(certificate: X509Certificate): Finding | undefined {
  const { publicKey, signatureAlgorithm = '', issuer, subject } = certificate
  const { modulusLength = rsaBitsMin, namedCurve = '' } = publicKey.asymmetricKeyDetails ?? {}
  if (modulusLength < rsaBitsMin) return { message: `has a key of ${modulusLength} bits.` }
  if (/^\D+1\d\d\D/.test(namedCurve)) return { message: `has a key on the curve ${namedCurve}.` }
  // No verifier relies on the signature of a root (RFC 5280 §6.1).
  if (issuer !== subject && /sha1(?!\d)|md[245]/i.test(signatureAlgorithm))
    return { message: `is signed with ${signatureAlgorithm}.` }
  return undefined
}

function expiryOf(certificate: X509Certificate, { nowMs }: Judged): Finding | undefined {
  const notBeforeMs = certificate.validFromDate.getTime()
  const notAfterMs = certificate.validToDate.getTime()
  if (nowMs > notAfterMs) return { message: `expired ${spanText(nowMs - notAfterMs)} ago.` }
  if (nowMs < notBeforeMs) return { message: `is valid only in ${spanText(notBeforeMs - nowMs)}.` }
  if (!isNearItsEnd({ notBeforeMs, notAfterMs }, nowMs)) return undefined
  return { message: `expires in ${spanText(notAfterMs - nowMs)}.`, severity: 'warning' }
}

/** A running agent knows which certificate it shows, also if a program has passed it. */
function shownCertificate(isWanted: (check: string | undefined) => boolean): Judge {
  return async (subject) => {
    const lines = await healthOf(subject, (home) => restingCertificate(home, subject.nowMs))
    const wanted = lines.filter(({ about, check }) => about === 'certificate' && isWanted(check))
    const place = subject.home === undefined ? undefined : { file: subject.home }
    return findingsOf('The certificate that the agent shows', wanted).map((one) => ({
      ...one,
      place,
    }))
  }
}
