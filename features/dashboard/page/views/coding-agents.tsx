// The coding agents of all machines: their questions, what they do, what they write and what they have reserved.

import type { VNode } from 'preact'
import { Colleagues } from '../assistants/colleagues.tsx'
import { Leases } from '../assistants/leases.tsx'
import { Owners } from '../assistants/owners.tsx'
import { Questions } from '../assistants/questions.tsx'
import { Threads } from '../assistants/threads.tsx'
import { state } from '../store.ts'

export function CodingAgents(): VNode {
  const { assistants } = state.news
  return (
    <>
      <header class="head">
        <h1 tabIndex={-1}>Coding agents</h1>
        <p class="summary">{assistants === undefined && 'Loading'}</p>
      </header>
      {assistants !== undefined && (
        <div class="columns">
          <div class="blocks">
            <Questions title="Questions" />
            <Colleagues />
            <Threads />
          </div>
          <div class="blocks">
            <Owners />
            <Leases />
          </div>
        </div>
      )}
    </>
  )
}
