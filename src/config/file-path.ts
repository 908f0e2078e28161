import { Hint, scalar } from './shape.ts'

/** A file of the project, or one that the image has. */
export const filePath = scalar({
  expected: 'a path beside serfnode.yml, or an absolute path',
  parse: (found) => {
    if (found.trim() === '') return undefined
    return found.split('/').includes('..') ? new Hint('.. leaves the project') : found
  },
})
