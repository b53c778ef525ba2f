// myelin ca revoke: revokes a certificate, or distrusts an issuer.

import { statSync } from 'node:fs'
import { CliError, defineCommand, usageError } from '@myelin/command'
import { serialNumberFrom } from '../../authority/authority-arguments.ts'
import { authorityOptions, openAuthority, refused } from '../../authority/authority-home.ts'
import { revokeWithRenewals, withdrawTokens } from '../../authority/holder-revocation.ts'
import { revokeIssuer } from '../../authority/issuer-revocation.ts'

/** The reasons for which a certificate is revoked for good. */
const reasons = [
  'unspecified',
  'keyCompromise',
  'affiliationChanged',
  'superseded',
  'cessationOfOperation',
  'privilegeWithdrawn',
] as const

const unpublished =
  'a revocation is recorded, but peers do not know it until a list is signed: run "myelin ca crl" with its issuer'

export const caRevoke = defineCommand({
  name: 'ca revoke',
  summary: 'Revoke a certificate, or distrust an issuer and all it signed.',
  details: [
    'The command ends when a new revocation list names the certificate. A running "myelin ca serve" sends that list at once to all agents that follow it.',
    "The holder's unused tokens are withdrawn. The name of an agent revokes all its certificates. After a renewal there are several, and a thief of the key may have renewed it too.",
    'To distrust an issuer, give its label, such as europe-1. It signs nothing more, its own certificate is revoked, and the next trust bundle names its key. A successor is created first, and the command says beforehand if that is not possible.',
  ],
  options: {
    reason: {
      kind: 'text',
      value: 'NAME',
      values: reasons,
      describes: `Reason: ${reasons.join(', ')}.`,
    },
    yes: {
      kind: 'flag',
      describes: 'With members: revoke a root, or an issuer that can get no successor now.',
    },
    ...authorityOptions,
  },
  operands: {
    certificate: { describes: 'Name of an agent, serial number, PEM file or label of an issuer.' },
  },
  examples: [
    'myelin ca revoke lab-7 --reason keyCompromise',
    'myelin ca revoke lab-7.pem',
    'myelin ca revoke 6d1813a06b643b242391a44ee6904215',
    'myelin ca revoke europe-1',
  ],
  run: async ({ options, operands, environment, output }) => {
    const { certificate: word } = operands
    const reason = reasons.find((one) => one === (options.reason ?? 'unspecified'))
    if (reason === undefined) {
      const name = options.reason ?? ''
      const shown = JSON.stringify(name.slice(0, 40))
      throw usageError(`unknown --reason ${shown}; use one of ${reasons.join(', ')}`, {
        name,
        known: reasons,
      })
    }
    await using opened = await openAuthority({ options, environment })
    const { authority } = opened
    if (authority.issuers.byLabel(word) !== undefined) {
      await revokeIssuer(opened, word, { options, output })
      return 0
    }
    // This comes first, so that no certificate from such a token escapes.
    let withdrawn = await withdrawTokens(authority, word, reason)
    const held = authority.validCertificatesOf(word).map(({ serialNumber }) => serialNumber)
    const isSerial = /^[0-9a-f]{8,40}$/i.test(word)
    const isFile = statSync(word, { throwIfNoEntry: false })?.isFile() === true
    if (held.length === 0 && !isSerial && !isFile) {
      if (await authority.recovery.exclude(word, reason)) {
        const says = `the certificates of ${word} have expired, and no recovery will renew them${withdrawn > 0 ? `; unused tokens withdrawn: ${withdrawn}` : ''}`
        output.result({ reason, revoked: [], excluded: word, withdrawn }, () => [says])
        return 0
      }
      if (withdrawn > 0) {
        output.result({ reason, revoked: [], withdrawn }, () => [
          `${word} has no certificate; unused tokens withdrawn: ${withdrawn}`,
        ])
        return 0
      }
      const fact = `there is no valid certificate for ${JSON.stringify(word.slice(0, 80))}, and no file of this name`
      if (authority.warnings.some(({ kind }) => kind === 'list-behind'))
        throw new CliError('CLI_INPUT', `${fact}; ${unpublished}`)
      throw new CliError('CLI_INPUT', `${fact}; list all certificates with "myelin ca show"`)
    }
    const serialNumbers = held.length > 0 ? held : [await serialNumberFrom(word)]
    const subjects = serialNumbers.flatMap((one) => authority.certificate(one)?.subject ?? [])
    for (const subject of new Set(subjects))
      withdrawn += await withdrawTokens(authority, subject, reason)
    if (withdrawn > 0 && !output.isJson) output.note(`unused tokens withdrawn: ${withdrawn}`)
    const { equalBytes, hexEncode } = await import('@myelin/base')
    const named = authority.issuers
      .all()
      .filter(({ certificate }) =>
        serialNumbers.some((one) => equalBytes(one, certificate.serialNumber)),
      )
    // Without members, the key that revokes an issuer's certificate also signs its successor.
    if (named.length > 0 && authority.parts.members !== undefined) {
      for (const { label } of named) await revokeIssuer(opened, label, { options, output })
      return 0
    }
    const revoked: { serialNumber: string; issuer: string; list: number; keptReason?: string }[] =
      []
    const outcomes = await revokeWithRenewals(authority, { name: word, serialNumbers, reason })
    for (const [serialNumber, outcome] of outcomes) {
      if (outcome.status === 'rejected') {
        if (serialNumbers.every((one) => authority.certificate(one)?.revokedMs !== undefined))
          output.note(unpublished)
        throw outcome.reason
      }
      const list = outcome.value
      if (!list.ok) throw await refused(list.fault)
      const { issuer, number } = list.value
      // The first revocation stays, also if another member has made it a moment ago.
      const keptReason = authority.certificate(serialNumber)?.reason
      const isKept = keptReason !== undefined && keptReason !== reason
      revoked.push({
        serialNumber: hexEncode(serialNumber),
        issuer,
        list: number,
        ...(isKept && { keptReason }),
      })
    }
    output.result({ reason, revoked, withdrawn }, () =>
      revoked.map(
        ({ serialNumber, issuer, list, keptReason }) =>
          `${serialNumber} is revoked, and list ${list} of ${issuer} says so${keptReason ? `; it was revoked before, and keeps the reason ${keptReason}` : ''}`,
      ),
    )
    return 0
  },
})
