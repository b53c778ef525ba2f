// Lets a new tab get the key from one that is signed in. A channel reaches only pages of the same
// origin, port included, in the same profile of the browser. Unlike a cookie, the key is never sent
// to another port, and unlike local storage, it ends with the last tab.

const channelName = 'myelin-page'
const question = 'key?'
/** A tab in the background may be slow to answer. */
const answerMs = 1500

/** From now on, gives other tabs what `keyOf` returns. */
export function answerOtherTabs(keyOf: () => string | null): void {
  const channel = new BroadcastChannel(channelName)
  channel.onmessage = ({ data }) => {
    const key = keyOf()
    if (data === question && key !== null) channel.postMessage({ key })
  }
}

/** Resolves with the first key of another tab that `works`, or with undefined. */
export async function keyOfOtherTabs(
  works: (key: string) => Promise<boolean>,
): Promise<string | undefined> {
  const channel = new BroadcastChannel(channelName)
  const { promise, resolve } = Promise.withResolvers<string | undefined>()
  const timer = setTimeout(resolve, answerMs)
  channel.onmessage = async ({ data }) => {
    if (typeof data?.key === 'string' && (await works(data.key))) resolve(data.key)
  }
  channel.postMessage(question)
  try {
    return await promise
  } finally {
    clearTimeout(timer)
    channel.close()
  }
}
