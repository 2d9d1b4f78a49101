groups:
  full:
    max_names: 4
