<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="1" failures="0">
  <testsuite name="squall compare against before" tests="1" failures="0">
    <testcase classname="after" name="availability&gt;=-5%"><system-out>gate availability&gt;=-5%: after passes: +0.00%, 0 against 1 (2 runs)</system-out></testcase>
  </testsuite>
</testsuites>
