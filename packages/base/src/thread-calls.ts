/**
 * The number of calls that are running in the thread pool and touch no file or socket. A simulation waits
 * for them, because its clock would otherwise jump by an amount that depends on the load of the machine.
 */
export const threadCalls = { pending: 0 }
