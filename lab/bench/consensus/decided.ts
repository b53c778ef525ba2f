// For the members of the benches of clusters.

/** Asks again after a cluster that is overloaded has not decided in time. */
export async function decided(act: () => Promise<unknown>): Promise<void> {
  for (;;)
    try {
      await act()
      return
    } catch (error) {
      if ((error as { readonly code?: unknown }).code !== 'CONSENSUS_NO_QUORUM') throw error
    }
}
