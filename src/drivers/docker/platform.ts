import type { ImageInspect } from './api/images.ts'

export type Platform = { os: string; arch: string; variant?: string }

type ImagePlatform = Pick<ImageInspect, 'Os' | 'Architecture' | 'Variant'>

/** Other names that Docker accepts for an architecture. */
const ARCH_ALIASES: Readonly<Record<string, Omit<Platform, 'os'>>> = {
  x86_64: { arch: 'amd64' },
  'x86-64': { arch: 'amd64' },
  aarch64: { arch: 'arm64' },
  i386: { arch: '386' },
  armhf: { arch: 'arm', variant: 'v7' },
  armel: { arch: 'arm', variant: 'v6' },
}

/** Parses `linux/arm/v7`, `linux` or `arm64`. Without an architecture, `arch` is empty. */
export const parsePlatform = (text: string): Platform => {
  const parts = text.toLowerCase().split('/')
  const isArchOnly = parts.length === 1 && !/^(linux|windows)$/.test(parts[0] ?? '')
  const [os = '', arch = '', variant] = isArchOnly ? ['linux', ...parts] : parts
  return { os, arch, ...ARCH_ALIASES[arch], ...(variant && { variant }) }
}

/** An image for an older variant of a processor also runs on the newer ones. */
export const matchesPlatform = (image: ImagePlatform, platform: string): boolean => {
  const { os, arch, variant } = parsePlatform(platform)
  const isVariantTooNew = variant !== undefined && (image.Variant ?? '') > variant
  return image.Os === os && (arch === '' || image.Architecture === arch) && !isVariantTooNew
}

export const formatImagePlatform = ({ Os, Architecture, Variant }: ImagePlatform): string =>
  [Os, Architecture, Variant].filter(Boolean).join('/')
