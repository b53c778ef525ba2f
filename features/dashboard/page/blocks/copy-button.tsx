// A button that puts a text on the clipboard.

import { Check, Copy } from 'lucide-preact'
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { tell } from '../store.ts'

interface CopyProps {
  readonly text: string
  /** What screen readers say after "Copy". */
  readonly about: string
}

export function CopyButton({ text, about }: CopyProps): VNode {
  const [copied, setCopied] = useState<string>()
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text)
      setCopied(text)
      tell('Copied.')
    } catch {
      tell('This browser does not let the page copy. Select the text and copy it yourself.')
    }
  }
  return (
    <button
      type="button"
      class="copy"
      title="Copy"
      aria-label={`Copy: ${about}`}
      onClick={copy}
      onBlur={() => setCopied(undefined)}
    >
      {copied === text ? <Check /> : <Copy />}
    </button>
  )
}
