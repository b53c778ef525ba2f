// An app for the shell of JavaScriptCore that behaves as the samples do. The shell has neither sockets nor
// files that it can write, so its host asks the test, in lines that begin with a question mark.

const { print, readline, drainMicrotasks, preciseTime, quit, setTimeout: leave } = globalThis
// An app's JSContext has only the language.
for (const name of 'WebAssembly setTimeout atob btoa performance queueMicrotask'.split(' '))
  delete globalThis[name]

const ask = (...words) => {
  print(`?${JSON.stringify(words)}`)
  return JSON.parse(readline())
}
const listeners = new Map()
let lastId = 0
const listen = (listener) => {
  lastId += 1
  listeners.set(lastId, listener)
  return lastId
}

const host = {
  random: (target) => target.set(Uint8Array.fromHex(ask('random', target.length))),
  monotonicMs: () => preciseTime() * 1000,
  setTimer: (delayMs, callback) => {
    const id = listen(callback)
    ask('timer', id, delayMs)
    return () => listeners.delete(id)
  },
  connect: (name, port, events) => {
    const id = listen((event, text) =>
      events[event](event === 'data' ? Uint8Array.fromHex(text) : text),
    )
    ask('connect', id, name, port)
    return {
      bufferedBytes: 0,
      write: (bytes) => ask('send', id, bytes.toHex()),
      end: () => ask('end', id),
      close: () => listeners.delete(id) && ask('close', id),
    }
  },
  openFile: () => ({
    read: () => {
      const hex = ask('read')
      return hex === null ? undefined : Uint8Array.fromHex(hex)
    },
    write: (offset, bytes) => ask('write', offset, bytes.toHex()),
    replace: (bytes) => ask('replace', bytes.toHex()),
    close: () => {},
  }),
}

async function live(myelin, features) {
  const agent = await myelin.createAgent({ name: 'phone', home: 'phone', features })
  const bytes = (text) => new TextEncoder().encode(text)
  const text = ({ payload }) => new TextDecoder().decode(payload)
  for (const name of ['greet', 'note'])
    agent.types.register({ name, encode: (all) => all, decode: (value) => ({ ok: true, value }) })
  print(agent.id)
  agent.handle('greet', (message) => bytes(`Hello, ${text(message)}`))
  agent.handle('note', (message) => print(`note: ${text(message)}`))
  const token = ask('token')
  if (features.length > 0 && token !== null) {
    await agent.groups.create('team')
    await (await agent.vault.create('board')).set('task', 1)
  }
  if (features.length > 0) {
    await (await agent.groups.open('team')).send('data', bytes('hello'))
    if ((await agent.vault.get('board')).get('task') !== 1) throw new Error('the entry is lost')
  }
  if (token === null) return
  const desk = await agent.join(token)
  print(text(await agent.request(desk, 'greet', bytes('Zoë 🙂'))))
  await agent.mail.send(desk, 'note', bytes(desk))
}

/** Runs the app. The shell loads modules in its own event loop, so they have to be there before. */
globalThis.runApp = async ({ embed, loadFeatures = () => ({}) }) => {
  const myelin = await embed(host)
  live(myelin, Object.values(await loadFeatures())).catch((error) => {
    print(`${error}\n${error.stack}`)
    quit()
  })
  // Within a promise callback, the shell would not run the others.
  leave(() => {
    for (;;) {
      drainMicrotasks()
      const [id, ...given] = ask('wait')
      listeners.get(id)?.(...given)
    }
  })
}
