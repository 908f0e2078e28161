import { ensureAnsibleImage } from '../setup/ansible.ts'
import type { DockerCli } from '../setup/docker.ts'
import { EXAMPLES, ensureExample } from '../setup/example.ts'
import type { Steps } from '../setup/steps.ts'

/** Images that only some stories need, so that the others begin before these are there. */
const KINDS = ['ansible', 'examples'] as const

export type Kind = (typeof KINDS)[number]

export type Images = { docker: DockerCli; steps: Steps; base: string; name: string }

/** The last of them that a test file needs, by what it is called and what it imports. */
export const kindOf = (file: string, imports: ReadonlySet<string>): Kind | undefined => {
  if (/^test\/e2e\/.*(the-(?!package)|job)/.test(file)) return 'examples'
  return imports.has('test/support/ansible/images.ts') ? 'ansible' : undefined
}

const MAKE: Record<Kind, (images: Images, signal: AbortSignal) => Promise<void>> = {
  ansible: async (images, signal) => {
    await ensureAnsibleImage('desk', images, signal)
    await ensureAnsibleImage('bare', images, signal)
  },
  examples: async (images, signal) => {
    for (const example of EXAMPLES) await ensureExample(example, images, signal)
  },
}

/** Makes those that are wanted, one after another; the stories have the rest of the machine. */
export const makeImages = (
  wanted: ReadonlySet<Kind | undefined>,
  images: Images,
  signal: AbortSignal,
): Map<Kind, Promise<void>> => {
  const made = new Map<Kind, Promise<void>>()
  let last = Promise.resolve()
  for (const kind of KINDS.filter((each) => wanted.has(each))) {
    last = last.then(() => MAKE[kind](images, signal))
    made.set(kind, last)
  }
  return made
}
