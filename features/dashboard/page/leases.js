// What assistants have reserved. The owner can end a lease.

/** @import { PageState } from '@myelin/dashboard' */
/** @import { View } from './view.js' */

import { act } from './actions.js'
import { Fault, html, Outcome } from './view.js'

/** @param {{ view: View }} props */
export function Leases({ view }) {
  const leases = view.news.leases ?? []
  if (leases.length === 0 && view.outcomes.leases === undefined) return null
  return html`<section aria-labelledby="leases">
    <h2 id="leases" tabindex="-1">Reserved</h2>
    <${Outcome} of="leases" view=${view} />
    <ul class="plain">
      ${leases.map((lease) => {
        const about = `${lease.project} ${lease.pattern} ${lease.holder}`
        return html`<${Lease} key=${about} about=${about} lease=${lease} view=${view} />`
      })}
    </ul>
  </section>`
}

/** @param {{ about: string, lease: PageState['leases'][number], view: View }} props */
function Lease({ about, lease, view }) {
  const { project, pattern, holder, holderName, isShared, isContested, untilMs } = lease
  const left = `${Math.max(0, Math.round((untilMs - Date.now() - view.skewMs) / 60_000))} min left`
  /** @param {{ isTold: boolean }} ended */
  const notice = ({ isTold }) =>
    `The lease on ${pattern} is ended. ${holderName} ${isTold ? 'is told by a letter' : 'was not told'}.`
  const end = () =>
    act(
      about,
      'endLease',
      { project, pattern, holder },
      { notice, shownIn: 'leases', nextTo: 'leases' },
    )
  return html`<li class="item">
    <div>
      <code>${pattern}</code> ${project && html`<span class="quiet">in ${project.replace(/#[a-z][\da-z.]{10,}$/, '')}</span>`}
      <br /><bdi>${holderName}</bdi>
      <span class="quiet">, ${isShared ? 'shared, ' : ''}${left}</span>
      ${isContested && html`<p class="alarm">Another assistant holds this too.</p>`}
      <${Fault} about=${about} view=${view} />
    </div>
    <button type="button" class="small" disabled=${view.busy.has(about)} onClick=${end} aria-label=${`End the lease of ${holderName} on ${pattern}`}>
      End
    </button>
  </li>`
}
