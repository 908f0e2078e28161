chroot "/paths/0" or die "$!\n";
print map { -e $_ ? 1 : 0 } @ARGV;
