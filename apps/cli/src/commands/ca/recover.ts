// myelin ca recover: lets holders renew certificates that have expired, or whose issuer is revoked.

import { defineCommand, durationOption, printable, usageError } from '@myelin/command'
import { authorityOptions, authorityWords, openAuthority } from '../../authority/authority-home.ts'
import { leafLifetimeMsMax } from '../../authority/authority-subject.ts'
import { holdersText, recoveryBackMs } from '../../authority/lapsed-holders.ts'

const dayMs = 86_400_000

export const caRecover = defineCommand({
  name: 'ca recover',
  summary: 'Let agents renew certificates that have expired, as after an outage.',
  details: [
    'An enrolled agent then renews by itself, with the key of its last certificate, while "myelin ca serve" runs. Revoked agents stay out. To keep out another one, run "myelin ca revoke NAME" first.',
    'If the authority has members, a threshold of them approves. They then also renew the certificates of a revoked issuer.',
  ],
  options: {
    since: {
      kind: 'text',
      value: 'TIME',
      describes: 'How long ago a certificate may have expired (default 30d).',
    },
    'good-for': {
      kind: 'text',
      value: 'TIME',
      describes: 'How long such renewals are allowed (default 7d).',
    },
    end: { kind: 'flag', describes: 'Allow no more such renewals.' },
    ...authorityOptions,
  },
  examples: [
    'myelin ca recover',
    'myelin ca recover --since 8d --good-for 2d',
    'myelin ca recover --end',
  ],
  run: async ({ options, environment, output, signal }) => {
    if (options.end && (options.since ?? options['good-for']) !== undefined)
      throw usageError('--end takes neither --since nor --good-for')
    const backMs = durationOption('since', options.since, leafLifetimeMsMax) ?? recoveryBackMs
    const forMs = durationOption('good-for', options['good-for'], 30 * dayMs) ?? 7 * dayMs
    await using opened = await openAuthority({ options, environment, output, signal })
    const { authority } = opened
    if (options.end) {
      const unconfirmed = await authority.recovery.end()
      output.result({ expires: null, unconfirmed }, function* () {
        yield 'expired certificates are not renewed any more'
        if (authority.parts.members === undefined) return
        yield 'neither are those of a revoked issuer'
        if (unconfirmed === undefined)
          yield 'all members have dropped their approvals of the recovery'
      })
      if (unconfirmed !== undefined && !output.isJson)
        output.note(
          `warning: members may still have their approvals of the recovery (${printable(unconfirmed)}); repeat this command when they run, or run "myelin ca approve ID --withdraw" there`,
        )
      return 0
    }
    authority.requireConfirmed()
    const lapsed = authority.recovery.lapsed(Date.now() - backMs)
    if (lapsed.length > 0 && !output.isJson) output.note(`lapsed so far: ${holdersText(lapsed)}`)
    const { sinceMs, expiresMs } = await authority.recovery.open({ backMs, forMs })
    const [since, expires] = [sinceMs, expiresMs].map((ms) => new Date(ms).toISOString())
    const words = authorityWords(options)
    output.result({ since, expires, lapsed }, () => [
      `until ${expires}, certificates that were valid after ${since} can be renewed`,
      `Agents try about once a minute, and need "myelin ca serve${words}". "myelin ca show${words}" names those that are left.`,
    ])
    return 0
  },
})
