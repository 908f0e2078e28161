import type { LabHost } from './host.ts'

/** Deletes all that Docker takes for unused. Before version 23, `volume prune` has no `--all` and needs none. */
export const pruneHost = async (host: LabHost, { images = true } = {}): Promise<string> => {
  const script = `docker system prune -f --volumes ${images ? '-a' : ''}
    docker volume prune -f --all 2>/dev/null || docker volume prune -f`
  return host.exec(['sh', '-ec', script])
}
