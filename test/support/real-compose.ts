import { findCompose } from '../../scripts/setup/compose.ts'

let search: Promise<string | undefined> | undefined

/** The path of the real Docker Compose. It also works on a host of the lab. */
export const realCompose = async (): Promise<string> => {
  search ??= findCompose()
  const path = await search
  if (path === undefined) throw new Error('Docker Compose 5.5 or newer is not installed')
  return path
}
