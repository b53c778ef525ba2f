// The judges and watchers of a program. They are set without loading the feature.

import type { StoreEvent } from '@myelin/consensus'
import type { Judge } from '../cluster-options.ts'

export class ClusterListeners {
  readonly judges = new Map<string, Judge>()
  readonly watchers = new Set<(event: StoreEvent) => void>()

  /**
   * Calls `watcher` for each change, in the order of the cluster. If this agent has missed changes, it
   * is called once for each key that differs.
   */
  watch(watcher: (event: StoreEvent) => void): Disposable {
    this.watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.watchers.delete(watcher) }
  }

  /** Lets this agent judge proposals on a topic. Without a judge, it does not vote. */
  judge(topic: string, judge: Judge): Disposable {
    this.judges.set(topic, judge)
    return { [Symbol.dispose]: () => void this.judges.delete(topic) }
  }
}
