// Says what the router in front of a running agent means for direct sessions. Pure.

import type { NatReport } from '@myelin/nat'
import type { Finding } from './finding.ts'

const about = 'NAT'

export function judgeNat({ type, reason, isSequential }: NatReport): Finding {
  const says = `${type}: ${reason}`
  if (type !== 'symmetric' || isSequential === true) return { about, state: 'ok', says }
  return {
    about,
    state: 'warning',
    says: `${says}; sessions with agents behind other symmetric routers stay in tunnels`,
    mend: 'set nat.askRouter, or forward a port of the router to this machine',
  }
}
