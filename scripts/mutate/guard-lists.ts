// Each file guards/GROUP.txt lists guards, one source file in a line:
//
//   src/runtime/remove-container.ts               every condition of the file
//   src/scheduler/desired-state.ts removeProject  only those inside the named functions
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'

export type GuardFile = { path: string; functions: string[] }

const FOLDER = join(import.meta.dirname, 'guards')

export const listGroups = (): string[] => readdirSync(FOLDER).map((file) => basename(file, '.txt'))

export const readGuards = (group: string): GuardFile[] =>
  readFileSync(join(FOLDER, `${group}.txt`), 'utf8')
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim().split(/\s+/))
    .flatMap(([path, ...functions]) => (path ? [{ path, functions }] : []))
