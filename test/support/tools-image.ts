import { tryDocker } from './docker.ts'
import { BASE } from './images.ts'

/** Builds an image of stock programs for tests. It takes up to a minute the first time, then it is cached. */
export const buildTools = async (
  image: string,
  folder: string,
  args: Record<string, string> = { BASE },
): Promise<void> => {
  const flags = Object.entries(args).flatMap(([key, text]) => ['--build-arg', `${key}=${text}`])
  const line = ['build', '-q', '-t', image, ...flags, folder]
  const { code, stderr } = await tryDocker(line, 600_000)
  if (code !== 0) throw new Error(`build ${image}: ${stderr}`)
}
