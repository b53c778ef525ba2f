// Checks the optional packages: which are installed, and which of them the configuration needs.

import { optionalParts, type PartName } from '@myelin/base/optional'
import type { Configuration } from '@myelin/node'
import type { Finding } from './finding.ts'

interface OptionalPackage {
  readonly feature: string
  readonly part: PartName
  isNeeded(configuration: Configuration): boolean
}

const engine = (pattern: RegExp) => (configuration: Configuration) =>
  pattern.test(configuration.relay.engine ?? '')

const optionalPackages: readonly OptionalPackage[] = [
  {
    feature: 'QUIC',
    part: 'quic',
    isNeeded: ({ listen, peers }) => [...listen, ...peers].some((one) => one.includes('/quic')),
  },
  {
    feature: 'libp2p',
    part: 'libp2p',
    isNeeded: ({ libp2p, discovery }) => libp2p.isOn || discovery.use.includes('dht'),
  },
  {
    feature: 'NATS',
    part: 'nats',
    isNeeded: engine(/^(?:nats|tls):/),
  },
  { feature: 'Redis', part: 'redis', isNeeded: engine(/^rediss?:/) },
  {
    feature: 'Cedar',
    part: 'cedar',
    isNeeded: ({ access }) => access.cedarFile !== undefined,
  },
]

/** `isThere` tells whether a package can be loaded. */
export function judgePackages(
  configuration: Configuration | undefined,
  isThere: (name: string) => boolean,
): Finding[] {
  const missing = optionalPackages.filter(
    ({ part }) => !Object.keys(optionalParts[part]).every(isThere),
  )
  const needed = missing.filter((one) => configuration !== undefined && one.isNeeded(configuration))
  const faults = needed.map(({ feature, part }): Finding => {
    const says = `the configuration uses ${feature}, which is not installed`
    return { about: 'packages', state: 'fault', says, mend: `myelin install ${part}` }
  })
  if (faults.length > 0) return faults
  const names = missing.map(({ feature }) => feature).join(', ')
  const says =
    names === '' ? 'all optional packages are installed' : `not installed and not needed: ${names}`
  return [{ about: 'packages', state: 'ok', says }]
}
