// The chat in the dashboard: one conversation with each model of this agent's chat API, kept in memory. It
// calls the API as the user `owner`.

import { describeError } from '@myelin/base'
import {
  NodeError,
  type ViewAction,
  type ViewBlock,
  type ViewCard,
  type ViewPage,
} from '@myelin/feature'
import type { ChatModel } from '@myelin/shares/feature'
import { chatAnswerTokensMax, chatCharactersMax } from '../limits.ts'
import { streamAnswer } from './stream-answer.ts'

interface Turn {
  readonly question: string
  answer: string
  /** Why the answer is not whole. */
  remark?: string | undefined
}

interface Conversation {
  readonly turns: Turn[]
  answering?: AbortController | undefined
}

export class DashboardChat {
  readonly #models: () => readonly ChatModel[]
  readonly #conversations = new Map<string, Conversation>()

  constructor(models: () => readonly ChatModel[]) {
    this.#models = models
  }

  listBlocks(): ViewBlock[] {
    const rows = this.#models().map(({ model, url }) => ({
      key: `${url} ${model}`,
      cells: [
        model,
        { text: url, isCode: true, copy: true } as const,
        { text: 'Open the chat', to: { path: ['chat'], query: { model } } },
      ],
    }))
    const columns = ['Model', 'Base URL', 'Try it']
    return rows.length === 0
      ? []
      : [{ id: 'chats', title: 'Chat API', kind: 'table', columns, rows }]
  }

  page(model: string): ViewPage | undefined {
    if (!this.#conversations.has(model) && this.#served(model) === undefined) return undefined
    const { turns = [], answering } = this.#conversations.get(model) ?? {}
    const action = (name: string, label: string): ViewAction => ({
      name,
      label,
      given: { model },
      about: `the chat with ${model}`,
    })
    const send = { ...action('send', 'Send'), field: 'Your message', placeholder: 'Your message' }
    const cards = turns.map(
      ({ question, answer, remark }, at): ViewCard => ({
        key: `${at}`,
        kind: 'You',
        tone: 'quiet',
        title: question,
        text: answer || (remark ? undefined : '…'),
        facts: remark ? [['Not whole', remark]] : [],
      }),
    )
    const next = {
      key: 'next',
      kind: answering ? 'Answering' : 'Ready',
      tone: answering ? 'active' : 'good',
      title: model,
      actions: [send, ...(answering ? [action('stop', 'Stop')] : [])],
    } as const
    return {
      title: `Chat with ${model}`,
      parents: [{ label: 'Stages', to: {} }],
      summary: 'The agent keeps this conversation in memory until it stops.',
      actions: turns.length === 0 ? [] : [action('clear', 'New conversation')],
      blocks: [{ id: 'turns', kind: 'cards', cards: [...cards, next] }],
    }
  }

  act(name: string, { model = '', text = '' }: Readonly<Record<string, string>>): string {
    if (name === 'send') return this.#send(model, text)
    if (name !== 'stop' && name !== 'clear') throw refusal('the chat has no such action')
    this.#conversations.get(model)?.answering?.abort()
    if (name === 'stop') return 'The answer has stopped.'
    this.#conversations.delete(model)
    return 'The conversation is cleared.'
  }

  #send(model: string, question: string): string {
    const served = this.#served(model)
    if (served === undefined) throw refusal('this agent does not serve that model at present')
    const conversation = this.#conversations.get(model) ?? { turns: [] }
    if (conversation.answering) throw refusal('wait for the answer, or stop it')
    const messages = conversation.turns
      .filter(({ answer }) => answer !== '')
      .flatMap((turn) => [
        { role: 'user', content: turn.question },
        { role: 'assistant', content: turn.answer },
      ])
    const turn: Turn = { question, answer: '' }
    if (JSON.stringify([...conversation.turns, turn]).length > chatCharactersMax)
      throw refusal('this is too long for the dashboard; begin a new conversation, or use the API')
    conversation.turns.push(turn)
    conversation.answering = new AbortController()
    this.#conversations.set(model, conversation)
    const { signal } = conversation.answering
    const request = {
      messages: [...messages, { role: 'user', content: question }],
      max_completion_tokens: chatAnswerTokensMax,
    }
    const take = (text: string) => {
      turn.answer += text
    }
    void streamAnswer(served, request, signal, take)
      .then((finish) => (finish === 'length' ? 'It has reached its limit of tokens.' : undefined))
      .catch((error: unknown) => (signal.aborted ? 'You have stopped it.' : describeError(error)))
      .then((remark) => {
        turn.remark = remark
        conversation.answering = undefined
      })
    return 'Your message is sent.'
  }

  #served(model: string): ChatModel | undefined {
    return this.#models().find((one) => one.model === model)
  }
}

function refusal(message: string): NodeError {
  return new NodeError('NODE_FEATURE', message, { kind: 'usage' })
}
