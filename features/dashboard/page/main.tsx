// Starts the page: it signs in, follows the news for the current view, and draws them.

import { showHidden } from '@myelin/assistants/hidden-characters'
import { options, render } from 'preact'
import { currentAddress } from './address.ts'
import { enter, type News, readNews, SignedOut, shareKey } from './agent.ts'
import { App, shellParts, wantedFor } from './app.tsx'
import { drawGuarded } from './click-guard.ts'
import { notify } from './notices.tsx'
import { changed, connectionIs, drawWith, needCount, state, take } from './store.ts'

const retryMs = 1000
const retryMsMax = 8000
const tickMs = 1000

let following = new AbortController()
let isNewView = false

// Every text passes through here, so no view can forget it.
options.vnode = ({ type, props }) => {
  if (typeof type === 'string' && 'children' in props)
    props.children = shown(props.children) as never
}
drawWith(draw)
shareKey()
setInterval(changed, tickMs)
addEventListener('hashchange', () => void follow())
void follow()

function shown(child: unknown): unknown {
  if (Array.isArray(child)) return child.map(shown)
  return typeof child === 'string' ? showHidden(child) : child
}

/** The keyboard stays where it is, or goes to the heading if its element has left the page or is in an answered card. */
function draw(): void {
  const focused = document.activeElement
  drawGuarded(() => render(<App />, document.body))
  const heading = document.querySelector<HTMLElement>('main h1')
  if (isNewView && heading !== null) {
    isNewView = false
    scrollTo(0, 0)
    heading.focus({ preventScroll: true })
  } else if (focused?.closest('[inert]')) heading?.focus({ preventScroll: true })
  else if (focused instanceof HTMLElement && focused !== document.activeElement)
    (focused.isConnected ? focused : heading)?.focus({ preventScroll: true })
}

function hear(news: News): void {
  take(news)
  notify(news)
  const { machine, self } = state.news
  const count = needCount()
  document.title = `${count === 0 ? '' : `(${count}) `}${machine || self?.name || ''} · Myelin`
}

async function follow(): Promise<void> {
  following.abort()
  following = new AbortController()
  const { signal } = following
  for (let waitMs = retryMs; !signal.aborted; waitMs = Math.min(retryMsMax, 2 * waitMs)) {
    try {
      await enter()
      turnTo()
      const heard = (news: News): void => {
        waitMs = retryMs
        hear(news)
      }
      await readNews(wantedFor(state.address), heard, signal)
    } catch (error) {
      if (error instanceof SignedOut) return connectionIs('signed-out', error.message)
    }
    if (signal.aborted) return
    document.title = document.title.replace(/^(?:\(\w+\) )?/, '(lost) ')
    connectionIs('lost')
    await new Promise((resolve) => setTimeout(resolve, waitMs))
  }
}

/** Forgets what the view before has shown, unless only a filter or the page of a list has changed. */
function turnTo(): void {
  const [before, address] = [state.address, currentAddress()]
  if (state.connection === 'signed-out') connectionIs('opening', '')
  if (address.text === before.text) return
  state.address = address
  state.selected.clear()
  if (address.text.split('?')[0] !== before.text.split('?')[0]) {
    isNewView = state.connection !== 'opening'
    state.samples = []
    state.faults.clear()
    const isKept = ([name]: [string, unknown]): boolean => shellParts.includes(name as never)
    state.news = Object.fromEntries(Object.entries(state.news).filter(isKept)) as News
  }
  changed()
}
