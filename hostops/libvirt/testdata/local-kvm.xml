<domain type="kvm">
  <name>vcn-2b1a0f9e-compute-0</name>
  <uuid>095a75f0-0000-5e1c-8c8b-d00ee327f6ba</uuid>
  <title>node compute-0 of reservation 0192f0c1-7a5e-7bbb-8a4e-5d3c2b1a0f9e</title>
  <metadata><vcn:node xmlns:vcn="https://vcn.internal/domain/1" cluster="0192f0c1-0000-7000-8000-00000000c1a5" reservation="0192f0c1-7a5e-7bbb-8a4e-5d3c2b1a0f9e" node="compute-0" generation="7" digest="abc" started="2026-12-01T09:00:00Z"/></metadata>
  <memory unit="b">8589934592</memory>
  <vcpu>4</vcpu>
  <iothreads>1</iothreads>
  <os>
    <type arch="x86_64" machine="pc">hvm</type>
    <kernel>/var/lib/vcn/images/x/vmlinuz</kernel>
    <initrd>/var/lib/vcn/images/x/initrd</initrd>
    <cmdline>console=ttyS0 panic=-1 net.ifnames=0 root=/dev/vda rw</cmdline>
  </os>
  <features>
    <acpi></acpi>
    <apic></apic>
  </features>
  <cpu mode="host-passthrough" check="none">
    <topology sockets="1" cores="4" threads="1"></topology>
    <feature policy="disable" name="vmx"></feature>
    <feature policy="disable" name="svm"></feature>
  </cpu>
  <clock offset="utc"></clock>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <disk type="file" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="stop" discard="unmap" iothread="1" queues="4"></driver>
      <source file="/srv/vcn/volumes/v-1.raw"></source>
      <target dev="vda" bus="virtio"></target>
    </disk>
    <disk type="file" device="cdrom">
      <driver name="qemu" type="raw"></driver>
      <source file="/var/lib/vcn/seeds/x.iso"></source>
      <target dev="hda" bus="ide"></target>
      <readonly></readonly>
    </disk>
    <controller type="usb" model="none"></controller>
    <interface type="bridge">
      <mac address="52:54:00:01:02:03"></mac>
      <source bridge="vcnb20"></source>
      <target dev="vcntiwi6xhgk3yb"></target>
      <model type="virtio"></model>
      <driver queues="4"></driver>
      <mtu size="1450"></mtu>
      <rom enabled="no"></rom>
    </interface>
    <interface type="bridge">
      <mac address="52:54:00:01:02:04"></mac>
      <source bridge="br-public"></source>
      <target dev="vcnt2zdk5mtbowo"></target>
      <model type="virtio"></model>
      <driver queues="4"></driver>
      <rom enabled="no"></rom>
    </interface>
    <serial type="pty">
      <target port="0"></target>
      <log file="/var/lib/vcn/console/x.log" append="on"></log>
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
