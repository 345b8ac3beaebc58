<domain type="qemu">
  <name>vcn-r-frontend</name>
  <uuid>c67f54a9-389f-53b5-bf4c-20f28bb2064d</uuid>
  <title>node frontend of reservation r</title>
  <metadata><vcn:node xmlns:vcn="https://vcn.internal/domain/1" cluster="0192f0c1-0000-7000-8000-00000000c1a5" reservation="r" node="frontend" generation="0" digest="abc" started="2026-12-01T09:00:00Z"/></metadata>
  <memory unit="b">67108864</memory>
  <vcpu>1</vcpu>
  <os>
    <type arch="x86_64" machine="pc">hvm</type>
  </os>
  <features>
    <acpi></acpi>
    <apic></apic>
  </features>
  <cpu mode="maximum" check="none">
    <topology sockets="1" cores="1" threads="1"></topology>
    <feature policy="disable" name="vmx"></feature>
    <feature policy="disable" name="svm"></feature>
    <feature policy="disable" name="erms"></feature>
    <feature policy="disable" name="fsrm"></feature>
    <feature policy="disable" name="la57"></feature>
  </cpu>
  <clock offset="utc"></clock>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <controller type="usb" model="none"></controller>
    <serial type="pty">
      <target port="0"></target>
    </serial>
    <channel type="unix">
      <source mode="bind"></source>
      <target type="virtio" name="org.qemu.guest_agent.0"></target>
    </channel>
    <memballoon model="virtio">
      <stats period="10"></stats>
    </memballoon>
    <rng model="virtio">
      <backend model="random">/dev/urandom</backend>
    </rng>
  </devices>
</domain>
