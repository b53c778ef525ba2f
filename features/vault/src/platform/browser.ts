// The counterpart of node.ts for browsers. They cannot follow asynchronous calls, so a context lasts
// only until the first `await`.

let stores: ReadonlyMap<object, unknown> = new Map()

export class AsyncLocalStorage {
  static snapshot(): <Value>(work: () => Value) => Value {
    const taken = stores
    return (work) => within(taken, work)
  }

  getStore(): unknown {
    return stores.get(this)
  }

  run<Value>(store: unknown, work: (...given: unknown[]) => Value, ...given: unknown[]): Value {
    return within(new Map(stores).set(this, store), () => work(...given))
  }
}

function within<Value>(inner: typeof stores, work: () => Value): Value {
  const outer = stores
  stores = inner
  try {
    return work()
  } finally {
    stores = outer
  }
}
