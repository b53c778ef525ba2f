// The port through which secure aggregation and receipts sign their statements.

/** Signs as the agent of a member. `agent.security` has the function `sign`. */
export interface StatementSigner {
  readonly publicKey: Uint8Array
  sign(purpose: string, statement: Uint8Array): Promise<Uint8Array>
}
