# The deliberate differences from the baseline. A release empties this list.
#
#   step         how the break's item begins, below "Do before you upgrade" in the changelog's first section
#   differences  the lines that each test of `make compat` prints for the break
