// The icons of views, actions and tones.

import type { Tone } from '@myelin/feature'
import {
  Ban,
  Bell,
  Bot,
  Building2,
  ChartSpline,
  Check,
  CircleAlert,
  CircleCheck,
  CircleHelp,
  HeartPulse,
  Inbox,
  Info,
  Layers,
  ListChecks,
  type LucideIcon,
  Pause,
  Play,
  Plug,
  RotateCcw,
  SendHorizontal,
  Server,
  Share2,
  Table2,
  Trash2,
  TriangleAlert,
  UserPlus,
  X,
} from 'lucide-preact'
import type { VNode } from 'preact'

const views = new Map<string, LucideIcon>([
  ['', Inbox],
  ['assistants', Bot],
  ['health', HeartPulse],
  ['jobs', ListChecks],
  ['machines', Server],
  ['shares', Share2],
  ['site', Building2],
  ['stages', Layers],
  ['training', ChartSpline],
])

const verbs = new Map<string, LucideIcon>([
  ['accept', Check],
  ['answer', SendHorizontal],
  ['approve', Check],
  ['cancel', Ban],
  ['connect', Plug],
  ['decline', X],
  ['delete', Trash2],
  ['forget', Trash2],
  ['invite', UserPlus],
  ['notify', Bell],
  ['pause', Pause],
  ['refuse', X],
  ['reject', X],
  ['remove', Trash2],
  ['resume', Play],
  ['retry', RotateCcw],
  ['send', SendHorizontal],
])

const tones: Readonly<Record<Tone, LucideIcon>> = {
  active: CircleHelp,
  bad: CircleAlert,
  good: CircleCheck,
  quiet: Info,
  warning: TriangleAlert,
}

export function ViewIcon({ name }: { readonly name: string }): VNode {
  const Icon = views.get(name) ?? Table2
  return <Icon />
}

export function ToneIcon({ tone }: { readonly tone: Tone }): VNode {
  const Icon = tones[tone]
  return <Icon />
}

/** The label of a button, with the icon of its first word. One without any capital, as a program may write it, is shown with one. */
export function ButtonLabel({ text }: { readonly text: string }): VNode {
  const lower = text.toLowerCase()
  const Icon = verbs.get(lower.split(' ', 1)[0] ?? '')
  return (
    <>
      {Icon && <Icon />}
      <span class={text === lower ? 'sentence' : undefined}>{text}</span>
    </>
  )
}
