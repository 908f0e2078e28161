const QUOTED = /^(["'])((?:(?!\1).)*)\1$/s

/** A text without the quotes around it: `docker run --env-file` takes them for a part of the value. */
export const stripQuotes = (text: string): string => QUOTED.exec(text.trim())?.[2] ?? text
