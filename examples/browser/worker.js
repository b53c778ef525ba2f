// What runs in each tab: an agent that joins by the link of the tab and trains. It is a web worker,
// because browsers slow down the timers of tabs that nobody looks at.

import { silentLogger } from 'myelin/base'
import { systemClock, systemRandom } from 'myelin/base/system'
import { createAgent } from 'myelin/browser'
import { runSwarmWorker } from 'myelin/learning'

/** The page sends its link, and gets lines of text. */
addEventListener('message', async ({ data: link }) => {
  const say = (text) => postMessage(text)
  try {
    const agent = await createAgent({ name: 'tab' })
    const coordinator = await agent.join(link)
    const [peer] = agent.peers()
    say(`joined as ${agent.id}, ${peer?.security}`)
    await runSwarmWorker({
      agent,
      coordinator,
      clock: systemClock,
      random: systemRandom,
      logger: silentLogger,
      signal: new AbortController().signal,
      onEvent: (event) =>
        say(
          event.kind === 'task-started'
            ? `training: ${event.taskId}`
            : `${event.verdict}: ${event.taskId} after ${event.seconds.toFixed(1)} s`,
        ),
    })
  } catch (error) {
    say(String(error))
  }
})
