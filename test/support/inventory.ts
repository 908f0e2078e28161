import { docker } from './docker.ts'

const LISTS = {
  container: ['ps', '-a', '--format', '{{.Names}}'],
  volume: ['volume', 'ls', '--format', '{{.Name}}'],
  network: ['network', 'ls', '--format', '{{.Name}}'],
}

/** Everything on the engine, such as `container web`, sorted. */
export const inventory = async (): Promise<string[]> => {
  const lists = Object.entries(LISTS).map(async ([kind, args]) =>
    (await docker(...args))
      .split('\n')
      .filter(Boolean)
      .map((name) => `${kind} ${name}`),
  )
  return (await Promise.all(lists)).flat().sort()
}
