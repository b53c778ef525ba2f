// myelin ca recover: lets holders renew certificates that have expired, or whose issuer is revoked.

import { CliError, defineCommand, durationOption, printable, usageError } from '@myelin/command'
import { authorityOptions, authorityWords, openAuthority } from '../../authority/authority-home.ts'
import { leafLifetimeMsMax } from '../../authority/authority-subject.ts'
import { holdersText, recoveryBackMs } from '../../authority/lapsed-holders.ts'

const dayMs = 86_400_000

export const caRecover = defineCommand({
  name: 'ca recover',
  summary: 'Let agents renew certificates that have expired, as after an outage.',
  details: [
    'An enrolled agent then renews by itself, with the key of its last certificate, while "myelin ca serve" runs. Revoked agents stay out.',
    'With a name, only that agent may renew. With --grace, every agent may for that long after the end of its certificate, until --end.',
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
    grace: {
      kind: 'text',
      value: 'TIME',
      describes: 'From now on, renew certificates for this long after their end (30d at most).',
    },
    end: { kind: 'flag', describes: 'End all recoveries and the grace period.' },
    ...authorityOptions,
  },
  operands: {
    name: { describes: 'The one agent that may renew (default: all).', optional: true },
  },
  examples: [
    'myelin ca recover lab-7',
    'myelin ca recover --grace 4d',
    'myelin ca recover --since 8d --good-for 2d',
    'myelin ca recover --end',
  ],
  run: async ({ options, operands: { name }, environment, output, signal }) => {
    const isTimed = (name ?? options.since ?? options['good-for']) !== undefined
    if ([options.end, options.grace !== undefined, isTimed].filter(Boolean).length > 1)
      throw usageError('--end and --grace each stand alone, without a name, --since or --good-for')
    const graceMs = durationOption('grace', options.grace, 30 * dayMs)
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
    if (graceMs !== undefined) {
      await authority.recovery.allowGrace(graceMs)
      output.result({ graceMs }, () => [
        `certificates are renewed for ${options.grace} after their end, until you run "myelin ca recover --end"`,
      ])
      return 0
    }
    const all = authority.recovery.lapsed(Date.now() - backMs)
    const own = name === undefined ? undefined : authority.recovery.subjectsOf(name)
    const lapsed = all.filter((subject) => own?.includes(subject) ?? true)
    if (name !== undefined && lapsed.length === 0) {
      const fact = `${JSON.stringify(name.slice(0, 80))} has no certificate that has lapsed within --since and was not revoked`
      throw new CliError('CLI_INPUT', `${fact}; see "myelin ca show"`)
    }
    const subjects = own && lapsed
    if (lapsed.length > 0 && !output.isJson) output.note(`lapsed so far: ${holdersText(lapsed)}`)
    const { sinceMs, expiresMs } = await authority.recovery.open({ backMs, forMs, subjects })
    const [since, expires] = [sinceMs, expiresMs].map((ms) => new Date(ms).toISOString())
    const words = authorityWords(options)
    output.result({ since, expires, lapsed }, () => [
      `until ${expires}, certificates${subjects ? ` of ${holdersText(subjects)}` : ''} that were valid after ${since} can be renewed`,
      `Agents try about once a minute, and need "myelin ca serve${words}". "myelin ca show${words}" names those that are left.`,
    ])
    return 0
  },
})
