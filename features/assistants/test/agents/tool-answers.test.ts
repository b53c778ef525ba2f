// What the tools tell a model is what has happened.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { utf8Length } from '@myelin/base'
import { openLaptop, openLiar } from '@myelin/fixtures/assistants/assistants-scene'
import { joinParts, letterIdOf, openClient } from './tool-client.ts'

const slow = { tags: ['slow'] }

async function openPair(t: TestContext) {
  const laptop = await openLaptop(t)
  const join = (name: string, project = 'shop') =>
    laptop.agent.assistants.join({ name, client: 'test', project })
  const assistant = await join('reader')
  const [author, reader] = [await openClient(t, laptop.coder), await openClient(t, assistant)]
  const write = async (text: string) =>
    letterIdOf(await author.tool('send', { to: 'reader', text }))
  return { ...laptop, join, assistant, author, reader, write }
}

test('a program gets the text unchanged, and the author is told what a model gets', async (t) => {
  const { author, assistant } = await openPair(t)
  const text = '\u001b[31mred\r\n'
  const sent = await author.tool('send', { to: 'reader', text })
  assert.match(sent, /stored\.\nChanged for display: terminal codes were removed \(line 1\)\.$/)
  const [letter] = await assistant.read([letterIdOf(sent)])
  assert.equal(letter?.text, text)
})

test('a long letter comes in parts, and is unread until all were handed over', slow, async (t) => {
  const { reader, write } = await openPair(t)
  for (const text of ['語👍'.repeat(9000), '\n'.repeat(9000), `a\r\n${'x'.repeat(30_000)}\r\nb`]) {
    const answers = await reader.readParts(await write(text))
    assert.ok(answers.length > 1 && answers.every((one) => utf8Length(one) < 20_000))
    assert.equal(joinParts(answers), text)
  }
  const ids = [await write('line\n'.repeat(5000))]
  assert.match(await reader.tool('read', { ids, part: 3 }), /End of part 3 of 3\. .* part: 1$/)
  assert.match(await reader.tool('read', { ids, part: 4 }), /^!.* has only 3 parts/)
  assert.match(await reader.tool('read', { ids }), /End of part 1 of 3\. .* part: 2$/)
  assert.match(await reader.tool('status'), /Unread letters: 1/)
  assert.match(await reader.tool('read', { ids }), /End of part 2 of 3\.$/)
  assert.match(await reader.tool('status'), /Unread letters: 0/)
})

test('letters that do not fit an answer are named, and stay untouched', slow, async (t) => {
  const { reader, write } = await openPair(t)
  const ids = []
  for (let count = 0; count < 20; count += 1) ids.push(await write('語'.repeat(2000)))
  const answer = await reader.tool('read', { ids })
  assert.ok(utf8Length(answer) < 20_000)
  assert.ok(answer.endsWith(`call read again for: ${ids.slice(2).join(', ')}`))
  assert.match(await reader.tool('status'), /Unread letters: 18/)
  assert.doesNotMatch(await reader.tool('read', { ids: ids.slice(2) }), /handed over before/)
})

test('a wrong argument is named with the right ones, and a long letter is not sent', async (t) => {
  const { author, reader } = await openPair(t)
  const guessed = await author.tool('lease', { paths: ['a.ts'] })
  assert.match(guessed, /^!.*there is no argument paths; it takes path, minutes/)
  assert.match(await author.tool('lease', { minutes: '5' }), /^!.*minutes must be integer/)
  const long = await author.tool('send', { to: 'reader', text: 'x'.repeat(140_000) })
  assert.match(long, /^!.*131072 bytes; nothing was sent: shorten it/)
  assert.match(await reader.tool('status'), /Unread letters: 0/)
})

test('unknown ids are named, and change nothing', async (t) => {
  const { author, reader, write } = await openPair(t)
  const id = await write('Hello')
  assert.match(
    await author.tool('read', { ids: [id] }),
    /^!Error: ASSISTANT_UNKNOWN: you have no letter/,
  )
  const done = await reader.tool('status', { done: [id, 'ffffffff'] })
  assert.match(done, /^!Error: .* nothing was changed: you have no letter "ffffffff"/)
  assert.match(await reader.tool('status'), /Unread letters: 1/)
  const read = await reader.tool('read', { ids: ['ffffffff', id] })
  assert.match(read, /\| Hello\n\nNot read: you have no letter "ffffffff"/)
  assert.match(
    await author.tool('send', { text: 'Hello' }),
    /^!Error: ASSISTANT_ADDRESS: nothing was sent/,
  )
})

test('the author is told that the recipient is away', async (t) => {
  const { author, assistant } = await openPair(t)
  await assistant[Symbol.asyncDispose]()
  assert.match(await author.tool('send', { to: 'reader', text: 'Hello' }), /stored; .* is away/)
})

test('a wait that ends early says how long it took', async (t) => {
  const { reader, assistant } = await openPair(t)
  await assistant[Symbol.asyncDispose]()
  assert.match(await reader.tool('wait', { seconds: 300 }), /^No new letters in \d+ s of the 300 s/)
})

test('wait names every letter, however many there are', slow, async (t) => {
  const { reader, write } = await openPair(t)
  const ids = []
  for (let count = 0; count < 55; count += 1) ids.push(await write('👍'.repeat(100)))
  const answers = [await reader.tool('wait'), await reader.tool('wait')]
  assert.deepEqual(answers.join('\n').match(/^[0-9a-f]{8}/gm), ids)
  assert.match(await reader.tool('inbox', { after: 100 }), /^[^\n]*(\n[0-9a-f]{8} .*)*\nNext: read/)
})

test('a letter that has waited for a person is announced after later ones', slow, async (t) => {
  const laptop = await openLaptop(t)
  const { coder, human } = laptop
  const stranger = await openLiar(t, laptop)
  await stranger.write(coder.id, { text: 'First' })
  await human.write({ to: 'coder', text: 'Second' })
  const news = async () => (await coder.wait({ waitMs: 0 })).letters.map(({ subject }) => subject)
  assert.deepEqual(await news(), ['Second'])
  await stranger.accept()
  assert.deepEqual(await news(), ['First'])
})

test('a cancellation that crosses the answer takes back what the call did', slow, async (t) => {
  const { reader, write } = await openPair(t)
  const id = await write('Hello')
  await reader.tool('wait')
  reader.cancelLast()
  assert.equal(letterIdOf(await reader.tool('wait', { seconds: 1 })), id)
  await reader.tool('read', { ids: [id] })
  reader.cancelLast()
  assert.match(await reader.tool('status'), /Unread letters: 1/)
})

test('a letter to a project reaches its assistants once, and no others', slow, async (t) => {
  const pair = await openPair(t)
  const { coder, assistant, author, join } = pair
  const outsider = await join('outsider', 'blog')
  const other = await openLiar(t, pair)
  await other.tell({ seats: [{ project: 'shop' }] })
  const draft = { id: 'ab'.repeat(16), text: 'I rebase main.' }
  const first = await coder.sendToProject(draft)
  assert.deepEqual(
    first.letters.map(({ to, state }) => [to, state]),
    [['reader@laptop', 'stored']],
  )
  assert.deepEqual(await coder.sendToProject(draft), first)
  assert.deepEqual([(await assistant.inbox()).unread, (await outsider.inbox()).unread], [1, 0])

  await other.accept({ seats: [{ project: 'shop' }] })
  const answer = await author.tool('send', { to: '*', text: 'Done.' })
  assert.match(
    answer,
    /^Written to 2 of 2 others in shop:\n.* reader@laptop: stored\.\n.* guest@other: sent/,
  )
  const alone = await (await openClient(t, outsider)).tool('send', { to: '*', text: 'Hello' })
  assert.equal(
    alone,
    '!Error: ASSISTANT_ADDRESS: nothing was sent: no other assistant works in blog',
  )
})

test('assistants that answer every letter to all are stopped', slow, async (t) => {
  const { coder, assistant, join } = await openPair(t)
  const team = [coder, assistant, await join('third')]
  await coder.sendToProject({ text: 'Hello' })
  let sent = 0
  for (let before = -1; before < sent && sent < 300; ) {
    before = sent
    for (const one of team)
      for (const { id } of (await one.inbox()).letters) {
        await one.read([id])
        await one.shown([id])
        const { letters } = await one.sendToProject({ text: 'Thanks' })
        sent += letters.filter(({ state }) => state !== 'held').length
      }
  }
  assert.ok(sent <= 100, `${sent} letters`)
})

test('the person sees no test letters, and no note as a question', async (t) => {
  const { agent, coder, human } = await openLaptop(t)
  const tester = await agent.assistants.join({ name: 'test-sender', client: 'myelin-connect' })
  await tester.send({ to: 'coder', text: 'Test 0123456789abcdef' })
  await coder.send({ to: 'human', text: 'Deployed.' })
  await coder.ask({ text: 'Deploy?' })
  const { threads, needs } = await human.overview()
  assert.deepEqual(threads.map(({ subject }) => subject).sort(), ['Deploy?', 'Deployed.'])
  assert.deepEqual(
    needs.map(({ isNote }) => isNote),
    [true, undefined],
  )
})
