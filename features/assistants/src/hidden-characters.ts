// The characters that a person does not see, and that can hide or reorder text. Pure, and also part of the page of the dashboard.

export const invisible = /(?![ -~\n\t]|\r\n)[\p{DI}\p{Cf}\p{Cc}]/gu

/** Some of the characters without a shape are part of a script or an emoji, one at a time. */
const spelling = new RegExp(
  [
    // The byte order mark of a file.
    String.raw`^\ufeff`,
    // Joiners. After a character of ASCII, one would only hide a tag, unless a Persian ending follows.
    String.raw`(?<=(?![\p{ASCII}\p{DI}])[\p{L}\p{M}\p{Emoji}]\ufe0f?)[\u200c\u200d]`,
    String.raw`(?<=[\w)])\u200c(?=\p{sc=Arabic})`,
    // Variation selectors.
    String.raw`(?<=\p{Emoji})[\ufe0e\ufe0f]`,
    String.raw`(?<=\p{sc=Han})[\ufe00-\ufe02\u{e0100}-\u{e011f}]`,
    String.raw`(?<=(?=\p{L})\p{sc=Mongolian})[\u180b-\u180f]`,
    // The ends of words in scripts without spaces.
    String.raw`(?<=[\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}])\u200b`,
    // Arabic and Syriac signs that span digits.
    String.raw`[\u0600-\u0605\u06dd\u070f\u08e2]`,
  ].join('|'),
  'uy',
)
/** The flags of England, Scotland and Wales are the only emoji that are spelled with tag characters. */
const flags =
  /\u{1f3f4}\u{e0067}\u{e0062}(?:\u{e0065}\u{e006e}\u{e0067}|\u{e0073}\u{e0063}\u{e0074}|\u{e0077}\u{e006c}\u{e0073})\u{e007f}/gu

/** Writes each as `[U+202E]`, unless it is part of a script or an emoji. */
export function showHidden(text: string): string {
  let stays: ((offset: number) => boolean) | undefined
  const nameOf = (character: string): string =>
    `[U+${character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}]`
  return text
    .replace(invisible, (character: string, offset: number) => {
      stays ??= spellingIn(text)
      return stays(offset) ? character : nameOf(character)
    })
    .replace(/[\u2028\u2029\p{Cs}]/gu, nameOf)
}

/** Makes the test for the offsets at which such a character is part of a script or an emoji. */
export function spellingIn(text: string): (offset: number) => boolean {
  const inFlags = new Set<number>()
  for (const { index, 0: flag } of text.matchAll(flags))
    for (let at = 0; at < flag.length; at += 2) inFlags.add(index + at)
  return (offset) => inFlags.has(offset) || matchAt(spelling, text, offset) !== null
}

export function matchAt(sticky: RegExp, text: string, offset: number): RegExpExecArray | null {
  sticky.lastIndex = offset
  return sticky.exec(text)
}
