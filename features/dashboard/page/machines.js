// The machines that the agent knows: where they are, what they run, and whose assistants they carry.

/** @import { ConsoleMachine, PageState } from '@myelin/dashboard' */
/** @import { View } from './view.js' */

import { act } from './actions.js'
import { age, counted, Fault, html, nameOf } from './view.js'

/** Further machines are folded. */
const openMax = 12

/** @param {{ view: View }} props */
export function Machines({ view }) {
  const { machines = [], peers = [], refused = [], isApproving, hasAssistants } = view.news
  const peerOf = new Map(peers.map((peer) => [peer.agent, peer]))
  const carriers = new Set(machines.map(({ agent }) => agent))
  const rows = [
    ...machines.map((carrier) => ({
      agent: carrier.agent,
      carrier,
      peer: peerOf.get(carrier.agent),
    })),
    ...peers
      .filter(({ agent }) => !carriers.has(agent))
      .map((peer) => ({ agent: peer.agent, peer })),
  ]
  if (rows.length === 0) return null
  const items = rows.map((row) => html`<${Machine} key=${row.agent} ...${row} view=${view} />`)
  const more = items.slice(openMax)
  const approve = () =>
    act('approving', 'setApproving', { isApproving: !isApproving }, { notice: 'Changed' })
  return html`<section aria-labelledby="machines">
    <h2 id="machines">${counted(rows.length, hasAssistants ? 'machine' : 'other machine')}</h2>
    <ul class="plain machines">
      ${items.slice(0, openMax)}
      ${more.length > 0 && html`<li><details><summary>${more.length} more</summary><ul class="plain">${more}</ul></details></li>`}
      ${refused.map(({ owner, ownerId, isDoubted }) => {
        const key = `fingerprint ${fingerprintOf(ownerId)}`
        const accept = () =>
          act(ownerId, 'decide', { id: ownerId, isAllowed: true }, { notice: `Accept: ${owner}` })
        return html`<li key=${ownerId}>
          <bdi>${owner}</bdi> <span class="quiet">${key}, ${isDoubted ? 'not accepted since the restore' : 'refused'}</span>
          <button
            type="button"
            disabled=${view.busy.has(ownerId)}
            onClick=${accept}
            aria-label=${`Accept the owner with ${key}`}
          >
            Accept
          </button>
          <${Fault} about=${ownerId} view=${view} />
        </li>`
      })}
    </ul>
    ${
      hasAssistants &&
      html`<label class="option">
      <input
        type="checkbox"
        checked=${isApproving}
        disabled=${view.busy.has('approving')}
        onChange=${approve}
      />
      Ask me before a letter leaves this machine
    </label>`
    }
    <${Fault} about="approving" view=${view} />
  </section>`
}

/**
 * A `carrier` is a machine with assistants.
 *
 * @param {{ agent: string, peer?: ConsoleMachine, carrier?: PageState['machines'][number], view: View }} props
 */
function Machine({ agent, peer, carrier, view }) {
  const name = carrier?.name ?? nameOf({ agent, name: peer?.name ?? '' })
  const marks = [peer ? contactOf(peer, view) : carrier?.isPresent === false && 'away']
  if (!peer && name === view.news.machine) marks.push('this machine')
  if (!peer && carrier?.isOwn && name === view.news.machine)
    marks.push(`of ${carrier.owner}, fingerprint ${fingerprintOf(carrier.ownerId)}`)
  if (carrier?.isOwn === false)
    marks.push(
      `of ${carrier.owner}, fingerprint ${fingerprintOf(carrier.ownerId)}`,
      !carrier.isAccepted && 'not accepted',
    )
  const facts = peer ? [peer.address, `version ${peer.version ?? 'unknown'}`].filter(Boolean) : []
  return html`<li title=${agent}>
    <bdi>${name}</bdi> <span class="quiet">${marks.filter(Boolean).join(', ')}</span>
    ${carrier?.isOwn === false && html` <${OwnerButton} carrier=${carrier} view=${view} />`}
    ${facts.length > 0 && html`<p class="quiet">${facts.map((one, i) => html`${i > 0 && ' · '}<bdi>${one}</bdi>`)}</p>`}
    <${Fault} about=${agent} view=${view} />
  </li>`
}

/**
 * As `myelin team list` prints it.
 *
 * @param {string} ownerId
 */
function fingerprintOf(ownerId) {
  return ownerId.slice(-20).replace(/.{4}(?!$)/g, '$&-')
}

/**
 * @param {ConsoleMachine} peer
 * @param {View} view
 */
function contactOf({ isConnected, lastContactMs }, view) {
  if (isConnected) return 'connected'
  if (lastContactMs === undefined) return 'not connected'
  const since = age(view, lastContactMs)
  return since === 'now' ? 'gone just now' : `last contact ${since} ago`
}

/** @param {{ carrier: PageState['machines'][number], view: View }} props */
function OwnerButton({ carrier: { agent, name, owner, ownerId, isAccepted }, view }) {
  const verb = isAccepted ? 'Refuse' : 'Accept'
  const decide = () =>
    act(agent, 'decide', { id: ownerId, isAllowed: !isAccepted }, { notice: `${verb}: ${owner}` })
  return html`<button
    type="button"
    class="small"
    disabled=${view.busy.has(agent)}
    onClick=${decide}
    aria-label=${`${verb} the owner of ${name}`}
  >
    ${verb}
  </button>`
}
