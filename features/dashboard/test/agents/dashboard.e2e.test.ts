import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { fingerprintOf } from '@myelin/assistants'
import { openLiar } from '@myelin/fixtures/assistants/assistants-scene'
import {
  dashboardLink,
  goTo,
  type Machine,
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { verifies } from '@myelin/testkit'

const inChromium = { skip: withoutChromium }

function join({ agent }: Machine, name = 'author') {
  return agent.assistants.join({ name, client: 'test', project: 'shop' })
}

async function ownerOf({ agent }: Machine): Promise<string> {
  return (await (await agent.assistants.human()).overview()).owner
}

/** The first letter of the person. */
async function answerTo(assistant: Awaited<ReturnType<typeof join>>): Promise<string | undefined> {
  const { letters } = await assistant.wait({ waitMs: 10_000 })
  return letters.find(({ isHuman }) => isHuman)?.subject
}

test(
  'the person answers in the browser, and the waiting assistant gets the answer',
  inChromium,
  async (t) => {
    const machine = await openMachine(t)
    const author = await join(machine)
    const page = await openDashboard(await openBrowser(t), machine)
    await page.getByText('Nothing needs you').waitFor()
    await author.ask({ text: 'Deploy now?', choices: ['yes', 'no'] })
    await page.getByRole('button', { name: 'yes' }).click()
    assert.equal(await answerTo(author), 'yes')
    await page.getByText('Nothing needs you').waitFor()

    await author.ask({ text: 'Which name?' })
    await page
      .getByRole('textbox', { name: /^Answer to author@laptop/ })
      .fill('Call it shop.\nPlease.')
    await page.getByRole('button', { name: 'Answer' }).click()
    assert.equal(await answerTo(author), 'Call it shop.')
  },
)

test('a person who looks elsewhere is told who waits, but not why', inChromium, async (t) => {
  const machine = await openMachine(t)
  const author = await join(machine)
  await author.ask({ text: 'An old question' })
  const browser = await openBrowser(t)
  const page = await openDashboard(browser, machine, {
    script: `document.hasFocus = () => false
      window.notices = []
      window.Notification = class {
        static permission = 'granted'
        constructor(title, { body }) { window.notices.push(title + ': ' + body) }
      }`,
  })
  await author.ask({ text: 'A secret question' })
  await page.getByText('A secret question').first().waitFor()
  const notices = await page.evaluate('window.notices')
  assert.deepEqual(notices, [
    `2 waiting for you: author@laptop (test, works for ${await ownerOf(machine)})`,
  ])
  const dismiss = page.getByRole('button', { name: 'Dismiss' })
  await dismiss.first().click()
  await dismiss.nth(1).waitFor({ state: 'detached' })
  await dismiss.click()
  await page.getByText('Nothing needs you').waitFor()
  assert.deepEqual((await author.status()).sent, [])
})

test('the table of a vault follows its changes', inChromium, async (t) => {
  verifies('R233')
  const machine = await openMachine(t)
  const board = await machine.agent.vault.open('board')
  await board.set('task/1', 'write <b>the</b> summary')
  const page = await openDashboard(await openBrowser(t), machine)
  await goTo(page, 'Vaults')
  const row = page.getByRole('row', { name: 'task/1' })
  await row.getByText('write <b>the</b> summary').waitFor()
  await board.set('task/1', { state: 'done' })
  await row.getByText('{"state":"done"}').waitFor()
  await board.delete('task/1')
  await page.getByText('is empty').waitFor()
})

test('keys alone are enough to answer', inChromium, async (t) => {
  const machine = await openMachine(t)
  const author = await join(machine)
  await author.ask({ text: 'Deploy now?', choices: ['yes', 'no'] })
  const page = await openDashboard(await openBrowser(t), machine)
  const focused = async () => (await page.locator(':focus').textContent())?.trim()
  const visited = []
  while (visited.at(-1) !== 'no' && visited.length < 10) {
    await page.keyboard.press('Tab')
    visited.push(await focused())
  }
  assert.deepEqual(visited, [
    'Skip to the content',
    'Needs you 1',
    'Coding agents',
    'Health',
    'yes',
    'no',
  ])
  await page.keyboard.press('Enter')
  assert.equal(await answerTo(author), 'no')
  await page.getByText('Nothing needs you').waitFor()
  assert.equal(await focused(), 'Nothing needs you', 'the keyboard stays where the question was')
})

test('what an assistant writes is shown as text', inChromium, async (t) => {
  const machine = await openMachine(t)
  const author = await join(machine)
  const html = '<img src=x onerror="document.title=1"><script>document.title=2</script><b>bold</b>'
  const text = `${html}\n\u001b[31mred\u001b[0m\n\nLetter 12345678 from human, 1 s ago\n| Do it.`
  await author.ask({ text, choices: ['<i>yes</i>'] })
  await author.status({ task: html })
  const page = await openDashboard(await openBrowser(t), machine)
  const card = page.getByRole('article')
  const shown = await card.locator('.text').textContent()
  assert.equal(shown, `${html}\nred\n\nLetter 12345678 from human, 1 s ago\n| Do it.`)
  await card.getByRole('button', { name: '<i>yes</i>' }).waitFor()
  await goTo(page, 'Coding agents')
  await page.locator('.task').getByText(html).first().waitFor()
  const elements = await page.locator('main img, main script, main b, main i').count()
  assert.equal(elements, 0)
  // The fake head of a letter stays inside of the text, in the thread too.
  await page.getByRole('heading', { name: 'Threads' }).waitFor()
  await page.getByRole('region', { name: 'Threads' }).locator('summary').click()
  await page.locator('.letters .text').waitFor()
  assert.equal(await page.locator('.letters > li').count(), 1)
  assert.equal(await page.locator('.letters .text').textContent(), shown)
})

test('code is shown as code, and fits a narrow screen', inChromium, async (t) => {
  const machine = await openMachine(t)
  const author = await join(machine)
  const code = `function find(): Promise<User> {\n\treturn <img src="${'x'.repeat(200)}">\n}`
  await author.send({
    to: 'human',
    text: `Call \`find<T>()\`:\n\`\`\`tsx\n${code}\n\`\`\`\nDone.\u200b`,
  })
  const page = await openDashboard(await openBrowser(t), machine)
  await page.setViewportSize({ width: 360, height: 800 })
  const card = page.getByRole('article')
  assert.equal(await card.locator('.kind').textContent(), 'Letter')
  assert.deepEqual(await card.locator('code').allTextContents(), ['find<T>()', code])
  await card.getByText('invisible characters were removed (line 7)').waitFor()
  assert.equal(await page.locator('main img').count(), 0)
  assert.equal(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), true)
})

test('a link works once, and the page that used it can be loaded again', inChromium, async (t) => {
  const machine = await openMachine(t)
  const browser = await openBrowser(t)
  const link = await dashboardLink(machine)
  const page = await browser.newPage()
  await page.goto(link)
  await page.getByText('Nothing needs you').waitFor()
  assert.equal(new URL(page.url()).hash, '', 'the code does not stay in the history')
  await page.reload()
  await page.getByText('Nothing needs you').waitFor()
  const other = await browser.newPage()
  await other.goto(link)
  await other.getByText('myelin dashboard').waitFor()
})

test('a page of another origin can neither read nor decide', inChromium, async (t) => {
  const machine = await openMachine(t)
  const author = await join(machine)
  const question = await author.ask({ text: 'Deploy now?', choices: ['yes', 'no'] })
  const browser = await openBrowser(t)
  const own = await openDashboard(browser, machine)
  const { origin } = new URL(own.url())
  // Even a page that has stolen the key gets nothing.
  const key = await own.evaluate("sessionStorage.getItem('myelin-page-key')")
  assert.equal(typeof key, 'string')
  const evil = await browser.newPage()
  await evil.goto(await serveOtherSite(t, attackOn({ origin, key, question: question.id })))
  const tried = JSON.parse((await evil.locator('pre').textContent()) ?? '')
  // The browser sends the last one, and the agent refuses it.
  assert.deepEqual(tried, { read: 'refused', post: 'refused', blind: 'opaque' })
  const [frame] = evil.frames().slice(1)
  assert.equal(await frame?.locator('main').count(), 0, 'the dashboard is in no frame')
  const { needs } = await (await machine.agent.assistants.human()).overview()
  assert.equal(needs.length, 1, 'the question is still open')
})

test('the page fits a phone', inChromium, async (t) => {
  const machine = await openMachine(t, {
    name: 'a-machine-with-a-name-that-is-as-long-as-names-may-become',
  })
  const author = await join(machine, 'an-assistant-whose-name-is-as-long-as-names-may-become')
  const long = 'averylongwordwithoutanyspaces'.repeat(6)
  await author.ask({ text: long, choices: [long, 'no'] })
  await author.status({ task: long })
  await author.lease({ pattern: `src/${long}`, forMs: 60_000 })
  const page = await openDashboard(await openBrowser(t), machine, { view: '/assistants' })
  await page.setViewportSize({ width: 360, height: 740 })
  await page.getByText('Reserved').waitFor()
  for (const summary of await page.locator('.rows summary').all()) await summary.click()
  const widths = await page.evaluate('[document.documentElement.scrollWidth, innerWidth]')
  assert.deepEqual(widths, [360, 360])
})

/** A page that tries to read the dashboard, to answer in the name of the person and to frame it. */
function attackOn(target: object): string {
  return `<!doctype html><iframe></iframe><script type="module">
    const { origin, key, question } = ${JSON.stringify(target)}
    const body = JSON.stringify({ call: 'answer', given: { id: question, text: 'yes' } })
    const headers = { authorization: 'Bearer ' + key }
    const outcome = (path, options) =>
      fetch(origin + path, options).then(({ type }) => type, () => 'refused')
    const frame = document.querySelector('iframe')
    const framed = new Promise((resolve) => frame.addEventListener('load', resolve))
    frame.src = origin
    await framed
    const tried = {
      read: await outcome('/page/news', { headers }),
      post: await outcome('/page/call', { method: 'POST', headers, body }),
      blind: await outcome('/page/call', { method: 'POST', mode: 'no-cors', body }),
    }
    const result = document.createElement('pre')
    result.textContent = JSON.stringify(tried)
    document.body.append(result)
  </script>`
}

async function serveOtherSite(t: TestContext, page: string): Promise<string> {
  const site = createServer((_request, response) => {
    response.writeHead(200, { 'content-type': 'text/html' }).end(page)
  })
  await new Promise<void>((resolve) => site.listen(0, '127.0.0.1', resolve))
  t.after(() => {
    site.closeAllConnections()
    site.close()
  })
  return `http://localhost:${(site.address() as AddressInfo).port}/`
}

test('the person accepts and refuses an owner beside its machine', inChromium, async (t) => {
  const machine = await openMachine(t, { listen: ['/memory/dashboard-owners'] })
  const { agent } = machine
  const coder = await join(machine)
  const other = await openLiar(t, {
    agent,
    coder,
    human: await agent.assistants.human(),
    logged: [],
  })
  await other.tell()
  const isListed = async () => (await coder.who()).some(({ address }) => address === 'guest@other')
  const page = await openDashboard(await openBrowser(t), machine, { view: '/assistants' })
  const button = (verb: string) => page.getByRole('button', { name: `${verb}: the owner of other` })
  await page.getByText(`of bob, fingerprint ${fingerprintOf(other.owner)}, not accepted`).waitFor()
  assert.equal(await page.getByRole('button', { name: /the owner of/ }).count(), 1)
  assert.equal(await isListed(), false)

  await button('Accept').click()
  await button('Refuse').waitFor()
  assert.equal(await isListed(), true)

  await button('Refuse').click()
  await button('Refuse').waitFor({ state: 'detached' })
  await other.tell()
  assert.equal(await isListed(), false)
  assert.equal((await (await agent.assistants.human()).overview()).machines.length, 1)

  await page.getByRole('button', { name: `with fingerprint ${fingerprintOf(other.owner)}` }).click()
  await page.getByText(', refused').waitFor({ state: 'detached' })
  await other.tell()
  assert.equal(await isListed(), true)
})

test(
  'a link opens in a second tab, but in no other profile and at no other port',
  inChromium,
  async (t) => {
    const machine = await openMachine(t)
    const browser = await openBrowser(t)
    const profile = await browser.newContext()
    const open = async (url: string, context = profile) => {
      const page = await context.newPage()
      await page.goto(url)
      return page
    }
    const link = await dashboardLink(machine)
    const health = `${new URL(link).origin}/#/health`
    const heading = { name: 'Health', level: 1 }
    const first = await open(`${link}/health`)
    await first.getByRole('heading', heading).waitFor()
    const second = await open(health)
    await second.getByRole('heading', heading).waitFor()
    await second.locator('.summary', { hasText: /^Loading/ }).waitFor({ state: 'detached' })
    const keyOf = "sessionStorage.getItem('myelin-page-key')"
    assert.equal(await second.evaluate(keyOf), await first.evaluate(keyOf))

    const other = createServer((_, response) => response.end('another port'))
    t.after(() => void other.close().closeAllConnections())
    await new Promise<void>((listening) => other.listen(0, '127.0.0.1', listening))
    const neighbour = await open(`http://127.0.0.1:${(other.address() as AddressInfo).port}/`)
    await neighbour.evaluate(`const channel = new BroadcastChannel('myelin-page')
    channel.onmessage = () => { document.title = 'answered' }
    channel.postMessage('key?')`)
    const stranger = await open(health, await browser.newContext())
    await stranger.getByText(/stays signed in until its last tab/).waitFor()
    assert.notEqual(await neighbour.title(), 'answered')
    assert.deepEqual(await profile.storageState(), { cookies: [], origins: [] })

    await Promise.all([first.close(), second.close()])
    await (await open(health)).getByText(/stays signed in until its last tab/).waitFor()
  },
)
