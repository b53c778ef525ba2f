// Turns lines of the health report into findings, so that the linter agrees with `status` and `doctor`.

import type { FeatureHealth } from '@myelin/node/inspection'
import type { Finding } from '../model/rule.ts'
import { type Judged, notApplicable, notChecked } from '../model/subject.ts'

/** `resting` reads the lines of a stopped agent from its home. */
export async function healthOf(
  { running, home, saw }: Judged,
  resting: (home: string) => Promise<readonly FeatureHealth[]>,
): Promise<readonly FeatureHealth[]> {
  if (running !== undefined) {
    saw('read its health report')
    return running.health ?? notChecked('this agent has no health report')
  }
  if (home === undefined) notApplicable('there is no home')
  saw('read what the agent has noted in its home')
  return await resting(home)
}

export function findingsOf(title: string, lines: readonly FeatureHealth[]): Finding[] {
  return lines
    .filter(({ state }) => state !== 'ok')
    .map(({ state, says, mend }) => ({
      message: `${title}: ${says}.`,
      severity: state === 'fault' ? 'error' : 'warning',
      mend: mend?.replace(/^myelin /, 'run: $&').replace(/^./, (first) => first.toUpperCase()),
    }))
}
