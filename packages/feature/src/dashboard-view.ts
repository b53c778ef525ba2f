// A view of the dashboard as data. A feature says what to show, and the page draws it, so no feature sends markup or code.

/** `bad` and `warning` draw attention. The text has to say the same, for those who see no colours. */
export type Tone = 'good' | 'warning' | 'bad' | 'quiet' | 'active'

/** A place within the view of the same feature, such as `{ path: ['job', id] }`. */
export interface ViewAddress {
  readonly path?: readonly string[]
  readonly query?: Readonly<Record<string, string | undefined>>
}

export type Phrase =
  | string
  | number
  | {
      readonly text: string
      readonly to?: ViewAddress
      readonly isCode?: true
      readonly tone?: Tone
      /** Adds a button that copies this, such as the whole id of which `text` shows the end. With `true`, it copies `text`. */
      readonly copy?: string | true
    }
  | { readonly count: number; readonly to: ViewAddress }
  | { readonly badge: string; readonly tone: Tone }
  /** Unix time, shown as "5 min ago" or "in 2 h". */
  | { readonly atMs: number }
  /** Unix time, shown as the date and time in the browser's zone. */
  | { readonly dateMs: number }
  /** Unix time, shown as the duration since then. */
  | { readonly sinceMs: number }
  | { readonly durationMs: number }
  | { readonly bytes: number }
  /** From 0 to 1. */
  | { readonly progress: number }

/** The phrases of a list follow each other without a space. */
export type Cell = Phrase | readonly Phrase[]

export interface ViewAction {
  /** `name` and `given` are passed to the feature's `act`. */
  readonly name: string
  readonly given: Readonly<Record<string, string>>
  readonly label: string
  /** `primary` is the expected choice, and `destructive` one that refuses, ends or deletes. Default: `plain`. */
  readonly kind?: 'primary' | 'destructive' | 'plain'
  /** What it concerns. Screen readers say it after the label. */
  readonly about: string
  /** Adds a text field with this label, whose content is passed as `given.text`. */
  readonly field?: string
  /** What the empty field shows. Default: "Your answer". */
  readonly placeholder?: string
  /** Adds a field for the name of the person, which the browser remembers. It is passed as `given.by`. */
  readonly namesPerson?: boolean
  /** The label of a second button, which the first click shows. Nothing happens without a click on that. */
  readonly confirm?: string
  /** Where the page goes when it is done, as after a deletion of what the page shows. */
  readonly next?: ViewAddress
}

/** Actions on the rows of a table that the person selects. */
export interface ViewBulk {
  /** What a row is, such as "job". */
  readonly noun: string
  /** `{}` in `label` and `confirm` becomes "2 jobs". `given.items` has the items of the rows, with spaces between them. */
  readonly actions: readonly ViewAction[]
}

/** Text in a fixed-width font. */
export type ViewListing =
  /** It can be copied. A long one is folded to its first lines, unless it has `isUnfolded`. */
  | { readonly kind: 'code'; readonly text: string; readonly isUnfolded?: boolean }
  /** The lines that differ between two texts, with the lines around them. */
  | { readonly kind: 'diff'; readonly before: string; readonly after: string }

/** Something that waits for the person. */
export interface ViewCard {
  readonly key: string
  /** One or two words, such as "Approval". */
  readonly kind: string
  readonly tone: Tone
  readonly title: Cell
  readonly atMs?: number | undefined
  /** Shown whole, with its line breaks. */
  readonly text?: string | undefined
  readonly facts?: readonly ViewFact[]
  /** Shown below `facts`, each under its title. */
  readonly listings?: readonly (ViewListing & { readonly title: string })[]
  /** Set apart from `text` and `facts`, so that those cannot pass for it. */
  readonly context?: readonly ViewFact[]
  readonly actions?: readonly ViewAction[]
}

export type ViewFact = readonly [label: string, value: Cell]

export interface ViewRow {
  readonly key: string
  readonly cells: readonly Cell[]
  /** A further line over the whole width. */
  readonly note?: Cell | undefined
  readonly actions?: readonly ViewAction[]
  /** The bulk actions that apply to it, by their names, each with the item that names this row to it. */
  readonly bulk?: Readonly<Record<string, string>>
}

export interface ViewSpan extends Omit<ViewRow, 'cells' | 'bulk'> {
  readonly name: Cell
  readonly state: string
  readonly tone: Tone
  readonly startMs: number
  /** Missing while it lasts. */
  readonly endMs?: number | undefined
  /** How many spans it is nested in. They come before it. */
  readonly depth?: number
  /** Adds a link that opens and closes it. The query `open` has the folds of the open spans, one a line. */
  readonly fold?: string
  readonly listings?: ViewCard['listings']
}

export interface ViewLink {
  readonly label: string
  readonly to: ViewAddress
  readonly isCurrent?: boolean
}

/** Sets one key of the query, and keeps `at` and those of the filters beside it. Without `choices`, it is a text field. */
export interface ViewFilter {
  readonly key: string
  readonly label: string
  readonly choices?: readonly string[]
  /** What is shown for a choice, in place of itself. The empty choice is "All" by default. */
  readonly labels?: Readonly<Record<string, string>>
}

/** What has become of cards that have left their list, such as who answered, by their keys. A page that has shown such a card says this in its place. */
export type ViewOutcomes = Readonly<Record<string, Cell>>

type Content =
  | ViewListing
  | { readonly kind: 'facts'; readonly facts: readonly ViewFact[] }
  | { readonly kind: 'cards'; readonly cards: readonly ViewCard[] }
  | {
      readonly kind: 'table'
      readonly columns: readonly string[]
      readonly rows: readonly ViewRow[]
      readonly bulk?: ViewBulk
    }
  | { readonly kind: 'timeline'; readonly spans: readonly ViewSpan[] }
  /** With `isLog`, its end stays in sight while it grows. */
  | { readonly kind: 'text'; readonly text: string; readonly isLog?: true }
  | {
      readonly kind: 'chart'
      /** The name of the horizontal axis. With `time`, `x` is Unix time in ms. */
      readonly axis: string
      /** For amounts, whose small changes would otherwise look large. */
      readonly isFromZero?: boolean | undefined
      readonly x: readonly number[]
      readonly series: readonly { readonly name: string; readonly y: readonly (number | null)[] }[]
    }

/** A block or row is sent again when anything in it changes, so it should not hold the current time. */
export type ViewBlock = Content & {
  /** Unique in its page. */
  readonly id: string
  readonly title?: string
  /** Shown in place of the content if that is empty. */
  readonly empty?: Cell
  /** Shown below the content. */
  readonly note?: Cell | undefined
  readonly filters?: readonly ViewFilter[]
  readonly pages?: readonly ViewLink[]
  /** Two such blocks stand side by side on a wide screen. */
  readonly isHalf?: boolean
}

/** All of it together should stay under 200 kB of JSON, so long lists come in pages. */
export interface ViewPage {
  readonly title: Cell
  /** The pages above this one. */
  readonly parents?: readonly ViewLink[]
  /** One sentence below the title. */
  readonly summary?: Cell | undefined
  readonly actions?: readonly ViewAction[]
  /** Shown above all blocks. */
  readonly filters?: readonly ViewFilter[]
  readonly blocks: readonly ViewBlock[]
  readonly outcomes?: ViewOutcomes
}

export interface ViewNeeds {
  /** The most urgent first. */
  readonly cards: readonly ViewCard[]
  readonly outcomes?: ViewOutcomes
  /** The feature's health checks that report the same as the cards, so that nothing counts twice. */
  readonly checks?: readonly string[]
  /** What the cards leave out. */
  readonly more?: readonly (ViewLink & { readonly count: number })[]
}
