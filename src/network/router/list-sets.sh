# One `nft` process finds only one of the sets that it is asked to list.
for name; do nft list set inet router "$name"; done
