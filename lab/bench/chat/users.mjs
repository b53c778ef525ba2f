// Twenty users of a chat server, each with a `Chat` of the AI SDK and its own connection. For each line of its input, all take
// three turns in a new conversation, and it prints the median wait for a first token and the server's processor time for an answer.

import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import { Chat } from '@ai-sdk/react'
import { DefaultChatTransport } from 'ai'

const [kind, port, tokens] = process.argv.slice(2)
const [users, turns] = [20, 3]
const site = `http://127.0.0.1:${port}`
const cpuMs = async () => Number(await (await fetch(`${site}/cpu`)).text())

async function enter(user) {
  if (kind !== 'myelin')
    return (id) => new Chat({ id, transport: new DefaultChatTransport({ api: site }) })
  const { createAgent } = await import('myelin/browser')
  const { openChat } = await import('myelin/browser/ai-sdk')
  const agent = await createAgent()
  const at = await agent.visit(`${site}/${user}`)
  return (id) => openChat(Chat, { agent, at, id })
}

async function ask(chat) {
  const startMs = performance.now()
  let waitMs
  const end = chat['~registerMessagesCallback'](() => {
    const { role, parts } = chat.lastMessage
    if (role === 'assistant' && parts.at(-1)?.text) waitMs ??= performance.now() - startMs
  })
  await chat.sendMessage({ text: 'Please count.' })
  end()
  if (!chat.lastMessage.parts.at(-1).text.endsWith(` word${tokens - 1}`)) throw chat.error
  return waitMs
}

const openers = []
for (let user = 0; user < users; user += 1) openers.push(await enter(user))
for await (const id of createInterface({ input: process.stdin })) {
  const beforeMs = await cpuMs()
  const waits = []
  const talk = async (open, user) => {
    // They do not all write at the same moment.
    await setTimeout((user * tokens * 20) / users)
    const chat = await open(id)
    for (let turn = 0; turn < turns; turn += 1) waits.push(await ask(chat))
    await chat.dispose()
  }
  await Promise.all(openers.map(talk))
  const medianMs = waits.sort((a, b) => a - b)[waits.length / 2]
  console.log(JSON.stringify([medianMs, ((await cpuMs()) - beforeMs) / waits.length]))
}
process.exit(0)
