// A stand-in for the API of a payment provider, which charges once for each idempotency key.

/** Resolves to the receipt. */
export async function charge(customer: string, idempotencyKey: string): Promise<string> {
  console.log(`billing: ${customer}`)
  return `receipt ${idempotencyKey}`
}
