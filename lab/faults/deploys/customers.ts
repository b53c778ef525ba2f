// The callers of the service. Each repeats its request until it has an answer, and keeps one trace context for it.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { eventually } from '@myelin/testkit'
import { serviceUrl } from './site.ts'

export interface Order {
  /** Each order has a customer of its own, by which its charges are counted. */
  readonly customer: string
  readonly traceId: string
  readonly choice: 'approve' | 'reject'
  /** Of its job. */
  readonly id: string
}

export interface Reply {
  readonly id?: string
  readonly state?: string
  readonly report?: { readonly outcome: string; readonly receipt?: string }
}

export class Customers {
  /** Those that the service has accepted. */
  readonly orders: Order[] = []
  /** Calls that have met a service or an agent that was down. */
  repeatedCalls = 0
  #count = 0

  /** Every seventh order is to be rejected. */
  async order(deliverInMs: number): Promise<Order> {
    const number = ++this.#count
    const customer = `customer ${number}`
    const traceId = randomBytes(16).toString('hex')
    const deliverAt = new Date(Date.now() + deliverInMs).toISOString()
    const body = JSON.stringify({ number: String(number), customer, question: 'Why?', deliverAt })
    const { id } = await this.#call('/orders', traceId, { method: 'POST', body })
    assert.ok(id !== undefined)
    const order: Order = { customer, traceId, id, choice: number % 7 === 0 ? 'reject' : 'approve' }
    this.orders.push(order)
    return order
  }

  read({ id, traceId }: Order): Promise<Reply> {
    return this.#call(`/orders/${id}`, traceId, {})
  }

  async #call(path: string, traceId: string, request: RequestInit): Promise<Reply> {
    const headers = { traceparent: `00-${traceId}-${randomBytes(8).toString('hex')}-01` }
    const attempt = async (): Promise<{ status: number; text: string } | undefined> => {
      const answer = await fetch(serviceUrl + path, { ...request, headers })
        .then(async (response) => ({ status: response.status, text: await response.text() }))
        .catch(() => undefined)
      if (answer !== undefined && answer.status !== 503) return answer
      this.repeatedCalls += 1
      return undefined
    }
    const { status, text } = await eventually(attempt, {
      what: `an answer to ${path}`,
      withinMs: 90_000,
      everyMs: 1000,
    })
    assert.ok(status < 300, `${path} was answered with ${status}: ${text}`)
    return JSON.parse(text) as Reply
  }
}
