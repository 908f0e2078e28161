children: {}
