// The frame of the page: who the agent is, the navigation, and the current view.

import type { PartName } from '@myelin/dashboard'
import type { VNode } from 'preact'
import { type Address, hrefOf } from './address.ts'
import type { Wanted } from './agent.ts'
import { ViewIcon } from './icons.tsx'
import { needCount, state } from './store.ts'
import { CodingAgents } from './views/coding-agents.tsx'
import { Health } from './views/health.tsx'
import { Mesh, Work } from './views/mesh.tsx'
import { NeedsYou } from './views/needs-you.tsx'
import { SuppliedView } from './views/supplied-view.tsx'
import { errorText } from './words.ts'

export const shellParts: readonly PartName[] = [
  ...(['self', 'machine', 'owner', 'hasAssistants', 'views'] as const),
  ...(['askers', 'troubleCount', 'viewNeedCount'] as const),
]

/** The views that the page draws itself. */
const ownViews = new Map<string, { View(): VNode; readonly parts: readonly PartName[] }>([
  ['', { View: NeedsYou, parts: ['needs', 'checks', 'undelivered', 'viewNeeds'] }],
  ['health', { View: Health, parts: ['checks', 'undelivered', 'metrics'] }],
  [
    'assistants',
    {
      View: CodingAgents,
      parts: [
        'needs',
        'assistants',
        'threads',
        'leases',
        'machines',
        'contacts',
        'refused',
        'isApproving',
      ],
    },
  ],
])

const connections = {
  opening: 'Connecting',
  open: 'Connected',
  lost: 'Lost',
  'signed-out': 'Signed out',
}

export function wantedFor(address: Address): Wanted {
  const own = ownViews.get(address.view)
  if (own !== undefined) return { parts: [...shellParts, ...own.parts] }
  const more: readonly PartName[] = hasMesh(address) ? ['graph', 'work'] : []
  return { parts: [...shellParts, ...more], view: address.text }
}

function hasMesh({ view, path }: Address): boolean {
  return view === 'machines' && path.length === 0
}

export function App(): VNode {
  const { connection, news, notice, address } = state
  if (connection === 'signed-out')
    return (
      <main class="signed-out">
        <h1>Signed out</h1>
        <p>{notice}</p>
        <p>
          For a new link, run <code>myelin dashboard</code>.
        </p>
      </main>
    )
  const { owner, self } = news
  const View = ownViews.get(address.view)?.View ?? SuppliedView
  const skip = (): void => document.querySelector<HTMLElement>('main h1')?.focus()
  return (
    <div class={`frame is-${connection}`}>
      <header class="side">
        <button type="button" class="skip" onClick={skip}>
          Skip to the content
        </button>
        <div class="agent">
          <img src="icon.svg" alt="" />
          <strong>
            <bdi>{news.machine || self?.name || 'Myelin'}</bdi>
          </strong>
          <span class="quiet">
            {[owner && `of ${owner}`, self && `Myelin ${self.version}`].filter(Boolean).join(' · ')}
          </span>
          <span class={`connection ${connection}`} role="status">
            {connections[connection]}
          </span>
        </div>
        <Navigation />
      </header>
      {(self !== undefined || news.hasAssistants !== undefined || connection === 'lost') && (
        <main>
          <Staleness />
          <View />
          {hasMesh(address) && news.page && (
            <div class="blocks">
              <Mesh />
              <Work />
            </div>
          )}
          <p class="notice" role="status">
            {notice}
          </p>
        </main>
      )}
    </div>
  )
}

function Navigation(): VNode {
  const { views = [], hasAssistants } = state.news
  const isMachines = ({ name }: { name: string }): number => Number(name === 'machines')
  const entries = [
    { name: '', title: 'Needs you' },
    ...views.toSorted((a, b) => isMachines(a) - isMachines(b)),
    ...(hasAssistants ? [{ name: 'assistants', title: 'Coding agents' }] : []),
    { name: 'health', title: 'Health' },
  ]
  const count = needCount()
  return (
    <nav aria-label="Views">
      {entries.map(({ name, title }) => (
        <a
          key={name}
          href={hrefOf(name)}
          aria-current={name === state.address.view ? 'page' : undefined}
        >
          <ViewIcon name={name} />
          {title}
          {name === '' && count > 0 && <span class="count"> {count}</span>}
        </a>
      ))}
    </nav>
  )
}

/** Says so if the page may not show what is. */
function Staleness(): VNode | null {
  if (state.connection === 'lost') {
    const since =
      state.heardMs === 0
        ? ''
        : ` This page shows what it said at ${new Date(state.heardMs).toLocaleTimeString()}.`
    return (
      <p class="banner" role="alert">
        <strong>The agent does not answer.</strong>
        {since} If it has restarted, run <code>myelin dashboard</code> for a new link.
      </p>
    )
  }
  const faults = Object.entries(state.news).filter(
    ([name, says]) => name.startsWith('fault:') && says,
  )
  if (faults.length === 0) return null
  return (
    <p class="banner" role="alert">
      <strong>This view may be out of date:</strong>{' '}
      <bdi>{[...new Set(faults.map(([, says]) => errorText(String(says))))].join('; ')}</bdi>
    </p>
  )
}
