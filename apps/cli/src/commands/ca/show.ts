// myelin ca show: lists issuers and certificates, and warns of those that expire soon.

import { defineCommand, numberOption, printable, timeLeft } from '@myelin/command'
import {
  lapseTexts,
  memberAdvice,
  replicaAdvice,
  warningText,
} from '../../authority/authority-advice.ts'
import { capabilityWords } from '../../authority/authority-arguments.ts'
import { authorityOptions, openAuthority } from '../../authority/authority-home.ts'
import { recoveryBackMs } from '../../authority/lapsed-holders.ts'
import { attestedText, retirementText } from '../../authority/measurement-lines.ts'

export const caShow = defineCommand({
  name: 'ca show',
  summary: 'List issuers and certificates, and warn of those that expire soon.',
  options: {
    limit: {
      kind: 'text',
      value: 'NUMBER',
      describes: 'Show at most this many certificates (default 20).',
    },
    issuer: {
      kind: 'text',
      value: 'LABEL',
      describes: 'Only certificates of this issuer, such as europe-1.',
    },
    ...authorityOptions,
  },
  examples: ['myelin ca show', 'myelin ca show --issuer europe-1 --limit 100 --json'],
  run: async ({ options, environment, output }) => {
    const limit = numberOption('limit', options.limit, { min: 1, max: 100_000 }) ?? 20
    await using opened = await openAuthority({ options, environment, mayLag: true })
    const { authority } = opened
    const lag = await replicaAdvice(authority)
    const { nameText } = await import('@myelin/identity/x509')
    const { capabilityText } = await import('@myelin/identity')
    const { hexEncode } = await import('@myelin/base')
    const { canSign, texts } = await memberAdvice(opened.home)
    const nowMs = Date.now()
    const all = authority.issuers.all()
    const keys = await Promise.all(all.map(({ label }) => authority.issuers.hasKey(label)))
    const issuers = all.map((issuer, i) => ({
      label: issuer.label,
      subject: nameText(issuer.certificate.subject),
      key: issuer.settings.algorithm,
      isKeyHere: keys[i] === true,
      capabilities: capabilityText(issuer.ceiling),
      notAfter: new Date(issuer.certificate.notAfterMs).toISOString(),
      state: stateOf(issuer, keys[i] ? authority.issuers.active(issuer.family)?.label : undefined, {
        nowMs,
        canSign: canSign && lag.length === 0,
      }),
      list: authority.lists.newest(issuer.label)?.number ?? null,
    }))
    const certificates = authority.certificates(limit, options.issuer).map((entry) => ({
      serialNumber: hexEncode(entry.serialNumber),
      subject: entry.subject,
      profile: entry.profile,
      issuer: entry.issuer,
      issued: new Date(entry.issuedMs).toISOString(),
      notAfter: new Date(entry.notAfterMs).toISOString(),
      revoked: entry.revokedMs === undefined ? null : new Date(entry.revokedMs).toISOString(),
      reason: entry.reason ?? null,
      attested: authority.measurements.attestationOf(entry) ?? null,
    }))
    const { retired } = authority.measurements
    const { warnings, url = null, network } = authority
    const grants = (await import('@myelin/authority')).grantSourceText(authority) ?? null
    const lapsed = authority.recovery.lapsed(nowMs - recoveryBackMs)
    const advice = [
      ...lag,
      ...texts,
      ...warnings.map((warning) => warningText(authority, warning)),
      ...lapseTexts(authority, lapsed),
    ]
    const document = {
      url,
      network,
      issuers,
      certificates,
      warnings,
      grants,
      retired,
      lapsed,
      advice,
    }
    output.result(document, function* () {
      if (grants !== null) yield `capabilities are granted by ${printable(grants)}`
      yield* retired.map(retirementText)
      const head = ['ISSUER', 'SUBJECT', 'KEY', 'MAY GRANT', 'ENDS', 'LIST', 'STATE']
      const rows = issuers.map((issuer, i) => [
        issuer.label,
        printable(issuer.subject),
        issuer.isKeyHere ? issuer.key : 'elsewhere',
        capabilityWords(all[i]?.ceiling ?? 0),
        issuer.notAfter.slice(0, 10),
        String(issuer.list ?? '-'),
        issuer.state,
      ])
      yield* output.table([head, ...rows], { spare: ['LIST', 'KEY'], wrap: 'MAY GRANT' })
      yield ''
      const distrusted = new Set(all.flatMap((one) => (one.distrustedMs ? one.label : [])))
      const hasAttested = certificates.some(({ attested }) => attested !== null)
      const certificateRows = certificates.map((entry) => [
        entry.serialNumber,
        printable(entry.subject),
        entry.profile,
        entry.issuer,
        entry.revoked !== null
          ? `revoked (${entry.reason})`
          : distrusted.has(entry.issuer)
            ? 'issuer distrusted'
            : timeLeft(Date.parse(entry.notAfter) - nowMs),
        ...(hasAttested ? [attestedText(entry.attested, retired)] : []),
      ])
      const columns = [
        'SERIAL',
        'SUBJECT',
        'KIND',
        'ISSUER',
        'ENDS',
        ...(hasAttested ? ['ATTESTED'] : []),
      ]
      yield* output.table([columns, ...certificateRows], {
        spare: ['KIND', 'ISSUER'],
        whole: 'SERIAL',
      })
    })
    for (const text of output.isJson ? [] : advice) output.note(`warning: ${text}`)
    return 0
  },
})

function stateOf(
  issuer: {
    readonly label: string
    readonly distrustedMs: number | undefined
    readonly certificate: { readonly notAfterMs: number }
  },
  active: string | undefined,
  { nowMs, canSign }: { readonly nowMs: number; readonly canSign: boolean },
): string {
  if (issuer.distrustedMs !== undefined) return 'distrusted'
  if (nowMs >= issuer.certificate.notAfterMs) return 'ended'
  if (issuer.label !== active) return 'valid'
  return canSign ? 'signs' : 'cannot sign'
}
