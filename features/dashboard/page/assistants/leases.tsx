// What assistants have reserved. The owner can end a lease.

import type { PageState } from '@myelin/dashboard'
import type { VNode } from 'preact'
import { Panel } from '../blocks/block.tsx'
import { Button, Fault } from '../blocks/controls.tsx'
import { nowMs, state } from '../store.ts'

export function Leases(): VNode | null {
  const { leases = [] } = state.news
  if (leases.length === 0) return null
  return (
    <Panel title="Reserved">
      <ul class="rows">
        {leases.map((lease) => {
          const about = `${lease.project} ${lease.pattern} ${lease.holder}`
          return <Lease key={about} about={about} lease={lease} />
        })}
      </ul>
    </Panel>
  )
}

function Lease({
  about,
  lease,
}: {
  readonly about: string
  readonly lease: PageState['leases'][number]
}): VNode {
  const { project, pattern, holder, holderName, isShared, isContested, untilMs } = lease
  const left = `${Math.max(0, Math.round((untilMs - nowMs()) / 60_000))} min left`
  const notice = ({ isTold }: { readonly isTold: boolean }): string =>
    `The lease on ${pattern} is ended. ${holderName} ${isTold ? 'is told by a letter' : 'was not told'}.`
  return (
    <li class="item">
      <div>
        <code>{pattern}</code>{' '}
        {project && <span class="quiet">in {project.replace(/#[a-z][\da-z.]{10,}$/, '')}</span>}
        <p>
          <bdi>{holderName}</bdi>
          <span class="quiet">
            , {isShared ? 'shared, ' : ''}
            {left}
          </span>
        </p>
        {isContested && <p class="tone-warning">Another assistant holds this too.</p>}
        <Fault about={about} />
      </div>
      <Button
        deed={{ about, call: 'endLease', given: { project, pattern, holder }, notice }}
        label="End"
        kind="destructive"
        about={`the lease of ${holderName} on ${pattern}`}
      />
    </li>
  )
}
