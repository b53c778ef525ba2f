// Rules about settings that promise to hide something and do not.

import { parseSiteAddress } from '@myelin/transport/site-address'
import { epsilonMax } from '../model/limits.ts'
import type { Rule } from '../model/rule.ts'
import { type Judged, notApplicable, notChecked } from '../model/subject.ts'
import { optionValues } from '../reading/launches.ts'
import { isReachable } from './network-rules.ts'

export const privacyRules: readonly Rule[] = [
  {
    id: 'onion-hops',
    severity: 'error',
    summary: 'An onion route has a single agent.',
    mend: 'Remove the setting, for three.',
    judges: [
      ({ settings }) =>
        settings.onion.hops < 2 && {
          setting: 'onion.hops',
          message: 'The one agent on a route knows both of its ends.',
        },
    ],
  },
  {
    id: 'mix-delay',
    severity: 'error',
    summary: 'Mixes pass packets on without a delay.',
    mend: 'Remove the setting.',
    judges: [
      ({ settings }) =>
        settings.mix.delayMs === 0 && {
          setting: 'mix.delayMs',
          message: 'Packets leave a mix in the order in which they came, so they can be followed.',
        },
    ],
  },
  {
    id: 'camouflage',
    severity: 'error',
    summary: 'An agent behind a web site imitates no browser, or shows itself on another port.',
    mend: 'Remove the setting.',
    judges: [
      (subject) =>
        subject.settings.htx.browser === 'none' &&
        subject.settings.htx.templateFile === undefined && {
          setting: 'htx.browser',
          message: 'Calls to a site have the TLS fingerprint of Node.js.',
        },
      ({ settings: { listen } }) => {
        const open = listen.filter(isReachable).map((address) => parseSiteAddress(address))
        return (
          open.includes(undefined) &&
          open.some((site) => site !== undefined) && {
            setting: 'listen',
            severity: 'warning',
            message: 'Beside the site there is an address at which a prober finds the agent.',
            mend: 'Listen only on addresses that end in /htx.',
          }
        )
      },
    ],
  },
  {
    id: 'epsilon-privacy-policy',
    severity: 'error',
    summary: `A container trains with an --epsilon above ${epsilonMax}.`,
    mend: `Use at most ${epsilonMax}.`,
    judges: [
      ({ launch, saw }) => {
        if (launch === undefined) notApplicable('epsilon is an option of a command')
        saw('read its command line')
        const values = optionValues(launch.words, '--epsilon')
        const large = values.filter(({ text }) => Number(text) > epsilonMax)
        if (large.length === 0 && values.some(({ text }) => Number.isNaN(Number(text))))
          notChecked('--epsilon is filled in later, or is no number')
        return large.map(({ text, place }) => ({
          message: `An epsilon of ${Number(text)} hides next to nothing about an example.`,
          place,
        }))
      },
    ],
  },
]

/** Whether it listens behind a web site, or calls a peer that does. */
export function usesHtx({ settings }: Judged): boolean {
  const addresses = [...settings.listen, ...settings.peers]
  return addresses.some((address) => parseSiteAddress(address) !== undefined)
}
