// The control method behind `myelin stage serve`. It reports success only when the stage serves.

import type { AgentId } from '@myelin/identity'
import type { StageEvent } from '../stage/stage-run.ts'
import type { StageTerms } from './agent-stages.ts'
import type { StageCallEvent } from './methods.ts'
import { eventsUntil, type ShareCall } from './share-call.ts'
import type { StoredShares } from './stored/stored-shares.ts'

interface StageAsking {
  readonly warnings: readonly string[]
  readonly ownCommand: readonly string[] | undefined
  /** Given if the stage is to be stored. */
  readonly stored: StoredShares | undefined
}

/** A stage that is not stored lasts until the caller ends the call. */
export async function* serveStage(
  terms: StageTerms,
  { stored, ownCommand, ...asking }: StageAsking,
  { slot, signal, service }: ShareCall,
): AsyncGenerator<StageCallEvent> {
  const { stages } = (await slot.open()).shares
  const peers = terms.peers as AgentId[]
  const warnings = [...asking.warnings, ...stages.warningsFor(terms)]
  const events = eventsUntil<StageEvent>(signal)
  const tell = (event: StageEvent) => void events.push(event)
  yield { event: 'starting', peers, warnings }
  if (stored !== undefined) {
    const putting = stored.put({ method: 'share-stage', terms }, { signal, ownCommand, tell })
    void putting.catch(() => {}).then(() => events.close())
    for await (const event of events) if (event.event !== 'failed') yield event
    const isRunning = service !== undefined
    return yield { event: 'stored', ...(await putting), peers, isRunning, warnings: [] }
  }
  signal.throwIfAborted()
  await using stage = stages.start(terms, { isStored: false, tell })
  for await (const event of events) {
    // This throws if the first attempt has failed. After a later failure, the stage is started again.
    if (event.event === 'failed') await stage.run.started
    yield event
  }
}
