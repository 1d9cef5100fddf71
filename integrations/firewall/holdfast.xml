<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Holdfast</short>
  <description>Heartbeats and mirrored disks between the hosts of a Holdfast pool. Allow it only from those hosts, with rich rules. Live migration also needs the service ssh.</description>
  <port protocol="udp" port="694"/>
  <port protocol="tcp" port="214-341"/>
</service>
