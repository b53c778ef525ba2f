// The machines that carry assistants, and whether their owners are accepted.

import type { ConsoleMachine, PageState } from '@myelin/dashboard'
import type { VNode } from 'preact'
import { Panel } from '../blocks/block.tsx'
import { Button, Fault } from '../blocks/controls.tsx'
import { act, type Deed, nowMs, state } from '../store.ts'
import { counted, momentText } from '../words.ts'

type Carrier = PageState['machines'][number]

/** Further machines are folded. */
const openMax = 12

export function Owners(): VNode | null {
  const {
    machines = [],
    contacts = [],
    refused = [],
    isApproving = false,
    hasAssistants,
  } = state.news
  if (!hasAssistants) return null
  const peers = new Map(contacts.map((peer) => [peer.agent, peer]))
  const items = machines.map((carrier) => (
    <Machine key={carrier.agent} carrier={carrier} peer={peers.get(carrier.agent)} />
  ))
  const more = items.slice(openMax)
  const approve = (): unknown =>
    act({
      about: 'approving',
      call: 'setApproving',
      given: { isApproving: !isApproving },
      notice: 'Changed',
    })
  return (
    <Panel title={counted(machines.length, 'machine')}>
      <ul class="rows">
        {items.slice(0, openMax)}
        {more.length > 0 && (
          <li>
            <details>
              <summary>{more.length} more</summary>
              <ul class="rows">{more}</ul>
            </details>
          </li>
        )}
        {refused.map(({ owner, ownerId, isDoubted }) => {
          const key = `fingerprint ${fingerprintOf(ownerId)}`
          return (
            <li key={ownerId} class="item">
              <div>
                <bdi>{owner}</bdi>{' '}
                <span class="quiet">
                  {key}, {isDoubted ? 'not accepted since the restore' : 'refused'}
                </span>
                <Fault about={ownerId} />
              </div>
              <Button
                deed={decision(ownerId, { owner, ownerId }, true)}
                label="Accept"
                about={`the owner with ${key}`}
              />
            </li>
          )
        })}
      </ul>
      <label class="option">
        <input type="checkbox" checked={isApproving} onChange={approve} />
        Ask me before a letter leaves this machine
      </label>
      <Fault about="approving" />
    </Panel>
  )
}

function Machine({
  carrier,
  peer,
}: {
  readonly carrier: Carrier
  readonly peer: ConsoleMachine | undefined
}): VNode {
  const { agent, name, owner, ownerId, isOwn, isAccepted, isPresent } = carrier
  const isThis = !peer && name === state.news.machine
  const marks = [
    peer ? contactOf(peer) : !isPresent && 'away',
    isThis && 'this machine',
    (isThis || !isOwn) && `of ${owner}, fingerprint ${fingerprintOf(ownerId)}`,
    !isOwn && !isAccepted && 'not accepted',
  ]
  return (
    <li class="item" title={agent}>
      <div>
        <bdi>{name}</bdi> <span class="quiet">{marks.filter(Boolean).join(', ')}</span>
        {peer && (
          <p class="quiet apart">
            {peer.address && <bdi>{peer.address}</bdi>}{' '}
            <bdi>version {peer.version ?? 'unknown'}</bdi>
          </p>
        )}
        <Fault about={agent} />
      </div>
      {!isOwn && (
        <Button
          deed={decision(agent, carrier, !isAccepted)}
          label={isAccepted ? 'Refuse' : 'Accept'}
          kind={isAccepted ? 'destructive' : 'plain'}
          about={`the owner of ${name}`}
        />
      )}
    </li>
  )
}

function decision(
  about: string,
  { owner, ownerId }: Pick<Carrier, 'owner' | 'ownerId'>,
  isAllowed: boolean,
): Deed<null> {
  const notice = `${isAllowed ? 'Accept' : 'Refuse'}: ${owner}`
  return { about, call: 'decide', given: { id: ownerId, isAllowed }, notice }
}

/** As `myelin team list` prints it. */
function fingerprintOf(ownerId: string): string {
  return ownerId.slice(-20).replace(/.{4}(?!$)/g, '$&-')
}

function contactOf({ isConnected, isSilent, lastContactMs }: ConsoleMachine): string {
  if (isSilent) return 'not answering'
  if (isConnected) return 'connected'
  return lastContactMs === undefined
    ? 'not connected'
    : `last contact ${momentText(lastContactMs, nowMs())}`
}
