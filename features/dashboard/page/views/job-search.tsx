// The search for a job on the first view.

import type { VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { hrefOf } from '../address.ts'
import { state } from '../store.ts'

const draft = 'job search'

/** It takes the focus in a page that has just been opened, but never from another element. */
export function JobSearch(): VNode {
  const field = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => {
    if (document.activeElement === document.body) field.current?.focus({ preventScroll: true })
  }, [])
  const find = (event: Event): void => {
    event.preventDefault()
    state.drafts.delete(draft)
    location.hash = hrefOf('jobs', { query: { id: field.current?.value.trim() } })
  }
  return (
    <search class="search">
      <form onSubmit={find}>
        <input
          ref={field}
          type="search"
          dir="auto"
          aria-label="Find a job by its key, a label or its id"
          placeholder="Find a job by title, key, label or id"
          value={state.drafts.get(draft) ?? ''}
          onInput={({ currentTarget }) => state.drafts.set(draft, currentTarget.value)}
        />
      </form>
    </search>
  )
}
