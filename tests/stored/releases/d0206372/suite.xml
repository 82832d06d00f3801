<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="1" failures="1">
  <testsuite name="gossip-glomers" tests="1" failures="1">
    <testcase classname="gossip-glomers" name="2 Unique ids"><properties><property name="score" value="0"></property><property name="max_score" value="1"></property></properties><failure message="duplicate ID: 3 operations received the ID 1">store/unique-ids-42d11294.ron: 1 runs, 1 failed (not what the scenario expects)
  1 of 1 runs had an unexpected result, the first with seed 1

  seed 1: unique ids: duplicate ID: 3 operations received the ID 1
    squall --bin ./ids.sh run store/unique-ids-42d11294.ron --seed 1

caveat: the recurring partition of one node, the recurring partition into halves were never injected: no trigger fired, or no node was a target (in 1 of 1 runs, first with seed 1)
caveat: the partition into halves at 0s had no effect because it blocked no message (in 1 of 1 runs, first with seed 1)

seed 1: duplicate ID: 3 operations received the ID 1
  Operation 0 (process 1) received 1.
  Operation 1 (process 0) received 1.
  Duplicated IDs: 55 of 55.

why it fails
  Squall has found no cause. The rest is what it saw.

how it came about
   1.   0.003652 s  n1 gets &quot;generate request&quot;, and then logs &quot;request 1&quot;; returns 1 to c1; sends no message to another node meanwhile
   2.   0.004142 s  n0 gets &quot;generate request&quot;, and then logs &quot;request 1&quot;; returns 1 to c0; sends no message to another node meanwhile
   3.   0.004306 s  n1 gets &quot;generate request&quot;, and then logs &quot;request 2&quot;; returns 2 to c1; sends no message to another node meanwhile

details      squall --bin ./ids.sh diagnose store/unique-ids-42d11294.ron --seed 1 --all
smaller      squall --bin ./ids.sh shrink store/unique-ids-42d11294.ron --seed 1
in a browser squall --bin ./ids.sh play store/unique-ids-42d11294.ron --seed 1
in gdb       squall --bin ./ids.sh debug store/unique-ids-42d11294.ron --seed 1 --node n0 --at 4.142428ms

Analysis invalid!
</failure></testcase>
  </testsuite>
</testsuites>
