import { dirname, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Describes a thrown value in one line, with its location in the module's folder. */
export const describeThrown = (thrown: unknown, file: string): string => {
  if (!(thrown instanceof Error)) return `thrown: ${stringify(thrown)}`
  const location = findLocation(thrown.stack ?? '', dirname(file))
  return `${thrown.name}: ${thrown.message}${location && ` (${location})`}`
}

const stringify = (thrown: unknown): string => {
  try {
    return String(thrown)
  } catch {
    // Converting an object to a string can throw, too.
    return typeof thrown
  }
}

const findLocation = (stack: string, folder: string): string => {
  for (const [, file = '', position = ''] of stack.matchAll(
    /(file:\/\/\/[^\s)]+?|\/[^\s():]+)(:\d+(?::\d+)?)/g,
  )) {
    const path = file.startsWith('file:') ? fileURLToPath(file) : file
    const inside = relative(folder, path)
    if (!inside.startsWith('..')) return inside + position
  }
  return ''
}
