/**
 * Splits an image reference into its repository and its tag or digest; the default tag is `latest`.
 * A colon before a slash belongs to the registry's port.
 */
export const splitTag = (ref: string): [string, string] => {
  const digest = ref.indexOf('@')
  if (digest >= 0) return [ref.slice(0, digest), ref.slice(digest + 1)]
  const colon = ref.indexOf(':', ref.lastIndexOf('/') + 1)
  return colon < 0 ? [ref, 'latest'] : [ref.slice(0, colon), ref.slice(colon + 1)]
}
