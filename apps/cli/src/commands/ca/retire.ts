// myelin ca retire: stops accepting a measurement of attested agents.

import type { CertificateAuthority, StoredCertificate } from '@myelin/authority'
import { hexEncode } from '@myelin/base'
import { defineCommand, printable, timeLeft, usageError } from '@myelin/command'
import { authorityOptions, openAuthority, refused } from '../../authority/authority-home.ts'
import { retirementText } from '../../authority/measurement-lines.ts'

/** They share a commit, and stay below the number of writes that may wait. */
const revocationsAtOnce = 256

export const caRetire = defineCommand({
  name: 'ca retire',
  summary: 'Stop accepting a measurement of attested agents.',
  details: [
    'Renewals and open tokens obey at once, also while "myelin ca serve" runs. Each that accepted the measurement accepts its successors instead.',
    'The command lists the certificates with this measurement. They stay valid until they expire, unless you add --revoke. An agent whose current certificate is revoked needs a new token.',
  ],
  options: {
    successor: {
      kind: 'text',
      repeats: true,
      value: 'HEX',
      describes: 'A measurement to accept in its place.',
    },
    revoke: { kind: 'flag', describes: 'Also revoke the certificates with this measurement.' },
    undo: { kind: 'flag', describes: 'Accept it again, instead of its successors.' },
    ...authorityOptions,
  },
  operands: { measurement: { describes: 'In hexadecimal, as in "myelin ca show --json".' } },
  examples: ['myelin ca retire "$OLD" --successor "$NEW"', 'myelin ca retire "$OLD" --revoke'],
  run: async ({ options, operands, environment, output }) => {
    if (options.undo && (options.revoke || options.successor.length > 0))
      throw usageError('--undo takes neither --successor nor --revoke')
    const measurement = operands.measurement.toLowerCase()
    await using opened = await openAuthority({ options, environment })
    const { authority } = opened
    const { measurements } = authority
    if (options.undo) {
      await measurements.reinstate(measurement)
      output.result({ measurement, isRetired: false }, () => [
        `${measurement} is accepted again, instead of its successors; revoked certificates stay revoked`,
      ])
      return 0
    }
    await measurements.retire(measurement, options.successor)
    if (options.revoke)
      await revokeAll(authority, measurements.certificatesOf(measurement)).catch((error) => {
        output.note('the measurement is retired, but not all of its certificates are revoked')
        throw error
      })
    const { successors = [] } =
      measurements.retired.find((one) => one.measurement === measurement) ?? {}
    const certificates = measurements.certificatesOf(measurement).map((entry) => ({
      serialNumber: hexEncode(entry.serialNumber),
      subject: entry.subject,
      notAfter: new Date(entry.notAfterMs).toISOString(),
      isRevoked: entry.revokedMs !== undefined,
    }))
    output.result({ measurement, isRetired: true, successors, certificates }, function* () {
      yield retirementText({ measurement, successors })
      const rows = certificates.map(({ serialNumber, subject, notAfter, isRevoked }) => [
        serialNumber,
        printable(subject),
        isRevoked ? 'revoked' : timeLeft(Date.parse(notAfter) - Date.now()),
      ])
      if (rows.length === 0) yield 'no valid certificate has it'
      else yield* output.table([['SERIAL', 'SUBJECT', 'ENDS'], ...rows], { whole: 'SERIAL' })
      if (certificates.some(({ isRevoked }) => !isRevoked))
        yield 'Peers accept these until they end. To end them now, repeat this with --revoke.'
    })
    return 0
  },
})

/** Revoked ones are included, because an earlier call may have failed before it signed their list. */
async function revokeAll(
  authority: CertificateAuthority,
  entries: readonly StoredCertificate[],
): Promise<void> {
  for (let at = 0; at < entries.length; at += revocationsAtOnce) {
    const some = entries.slice(at, at + revocationsAtOnce)
    const lists = await Promise.all(
      some.map((one) => authority.revoke(one.serialNumber, 'superseded')),
    )
    for (const list of lists)
      if (!list.ok && list.fault !== 'certificate_expired') throw await refused(list.fault)
  }
}
