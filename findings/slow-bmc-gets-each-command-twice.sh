#!/usr/bin/env bash
# A management board that needs more than 1 s for an answer gets ipmitool's power command twice, and OpenIPMI runs both.
#
# Versions: ipmitool 1.8.19 and the simulator of OpenIPMI 2.0.33 (Debian 12).
# Behaviour: over lanplus, ipmitool sends a request again after 1 s without an answer, or after 2 s with the -N 2 that
#   fence_ipmilan 4.12.1 passes. The simulator does not take the copy for a repetition: it runs its chassis program again, also
#   for "power off", and answers nothing else meanwhile. ipmitool reports success and does not mention the repetition. The action
#   "off" of fence_ipmilan has three such commands: it took 6 s with answers of 1.2 s, and 15.6 s with answers of 2.2 s.
# Holdfast: an agent's timeout is 10 s by default (docs/how-to/fence-agents.md). The lab's boards have a processor share of
#   their own (Tests/Integration/lab/boards.py).
# Needs: root, Debian 12.
set -euo pipefail

seen='an answer takes 0.5 s: "Chassis Power Control: Down/Off"; runs of the chassis program: 1
an answer takes 1.5 s: "Chassis Power Control: Down/Off"; runs of the chassis program: 2
an answer takes 1.5 s, with -N 2: "Chassis Power Control: Down/Off"; runs of the chassis program: 1
an answer takes 2.5 s, with -N 2: "Chassis Power Control: Down/Off"; runs of the chassis program: 2'

. "$(dirname "$0")/lib/frame.bash"
install_debs ipmitool=1.8.19-4+deb12u2 openipmi=2.0.33-1+b1 libopenipmi0=2.0.33-1+b1

cat >chassis <<END
#!/bin/sh
echo "\$*" >>$work/calls
sleep "\$(cat $work/delay)"
END
chmod +x chassis
cat >lan.conf <<END
name "board"
set_working_mc 0x20
startlan 1
addr 127.0.0.1 623
priv_limit admin
allowed_auths_admin md5
guid 00000000000000000000000000000001
endlan
chassis_control "$work/chassis"
user 2 true "admin" "example" admin 10 md5
END
printf '%s\n' 'mc_setbmc 0x20' 'mc_add 0x20 0 no-device-sdrs 1 1 0 0x80 0 0' 'mc_enable 0x20' >commands

play() {
    ipmi_sim -n -c lan.conf -f commands -s . </dev/null >&2 &
    until [ -n "$(ss -Hlun 'sport = 623')" ]; do sleep 0.1; done
    for trial in 0.5 1.5 '1.5 2' '2.5 2'; do
        read -r delay patience <<<"$trial"
        echo "$delay" >delay
        : >calls
        answer=$(ipmitool -I lanplus -C 3 -H 127.0.0.1 -U admin -P example ${patience:+-N "$patience"} chassis power off)
        echo "an answer takes $delay s${patience:+, with -N $patience}: \"$answer\"; runs of the chassis program: $(grep -c 'set power 0' calls)"
    done
}
compare
