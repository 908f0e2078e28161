// The rules of `docker cp`, which are the same in both directions.

import { posix } from 'node:path'
import { CommandError } from '../../lib/command-error.ts'

export type CopyArguments = {
  service: string
  /** Relative to the container. */
  direction: 'from' | 'to'
  source: string
  destination: string
}

/** A path that starts with `/` or `.` is local, even with a colon in it. */
const splitArgument = (text: string): { service?: string; path: string } => {
  const [, service, path = ''] = /^([^/.:][^/:]*):(.*)$/s.exec(text) ?? []
  // A path in a container is relative to its root, not to its working directory.
  return service ? { service, path: path.startsWith('/') ? path : `/${path}` } : { path: text }
}

/** Throws CommandError `usage` unless exactly one of them is `SERVICE:PATH`. */
export const parseCopyArguments = (source: string, destination: string): CopyArguments => {
  const [from, to] = [splitArgument(source), splitArgument(destination)]
  const service = from.service ?? to.service
  if (service === undefined || (from.service && to.service) || !from.path || !to.path) {
    throw new CommandError(
      'usage',
      'one side must be SERVICE:PATH, and the other a local path or -',
      {
        hint: 'between services use: compose cp A:PATH -, and pipe that into: compose cp - B:FOLDER',
      },
    )
  }
  return {
    service,
    direction: from.service ? 'from' : 'to',
    source: from.path,
    destination: to.path,
  }
}

/** `type` is undefined if nothing is there. */
export type CopyEnd = { path: string; type: 'file' | 'directory' | 'symlink' | 'other' | undefined }

/** The copy is `name` in `folder`. Without a name, the source's contents go into `folder`. */
export type CopyTarget = { folder: string; name?: string }

/** The symlinks of `destination` must be resolved. Throws CommandError. */
export const planCopy = (source: CopyEnd, destination: CopyEnd): CopyTarget => {
  const { path, type } = destination
  const refuse = (reason: string): CommandError =>
    new CommandError('failed', `copy ${source.path} to ${path}: ${reason}`)
  if (source.type === undefined) throw refuse('the source does not exist')
  if (type === 'directory') {
    const name = posix.basename(source.path)
    return ['', '.', '..'].includes(name) ? { folder: path } : { folder: path, name }
  }
  if (type !== undefined && type !== 'file')
    throw refuse('the destination is neither a file nor a folder')
  if (source.type === 'directory' && type === 'file') throw refuse('a folder cannot replace a file')
  if (source.type !== 'directory' && /\/\.?$/.test(path)) throw refuse('there is no such folder')
  const whole = posix.normalize(path)
  return { folder: posix.dirname(whole), name: posix.basename(whole) }
}
