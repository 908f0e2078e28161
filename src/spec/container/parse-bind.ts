/** An entry of Docker's `Binds`, such as `/srv/data:/data:ro,z`. The source is a path or a volume. */
export const parseBind = (bind: string) => {
  const [source = '', target = source, flags = ''] = bind.split(':')
  const options = flags.split(',')
  return { source, target, options, isReadOnly: options.includes('ro') }
}
