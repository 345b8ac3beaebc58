<domain type="kvm">
  <name>vcn-2b1a0f9e-compute-0</name>
  <uuid>095a75f0-0000-5e1c-8c8b-d00ee327f6ba</uuid>
  <title>node compute-0 of reservation 0192f0c1-7a5e-7bbb-8a4e-5d3c2b1a0f9e</title>
  <metadata><vcn:node xmlns:vcn="https://vcn.internal/domain/1" cluster="0192f0c1-0000-7000-8000-00000000c1a5" reservation="0192f0c1-7a5e-7bbb-8a4e-5d3c2b1a0f9e" node="compute-0" generation="7" digest="abc" started="2026-12-01T09:00:00Z"/></metadata>
  <memory unit="KiB">8388608</memory>
  <memoryBacking>
    <hugepages>
      <page size="2048" unit="KiB"></page>
    </hugepages>
  </memoryBacking>
  <vcpu>4</vcpu>
  <iothreads>1</iothreads>
  <cputune>
    <vcpupin vcpu="0" cpuset="0"></vcpupin>
    <vcpupin vcpu="1" cpuset="8"></vcpupin>
    <vcpupin vcpu="2" cpuset="4"></vcpupin>
    <vcpupin vcpu="3" cpuset="12"></vcpupin>
    <emulatorpin cpuset="0,4,8,12"></emulatorpin>
    <iothreadpin iothread="1" cpuset="0,4,8,12"></iothreadpin>
  </cputune>
  <numatune>
    <memnode cellid="0" mode="preferred" nodeset="0"></memnode>
    <memnode cellid="1" mode="preferred" nodeset="1"></memnode>
  </numatune>
  <os>
    <type arch="x86_64" machine="q35">hvm</type>
    <loader readonly="yes" type="rom">/usr/share/ovmf/OVMF.fd</loader>
    <kernel>/var/lib/vcn/images/x/vmlinuz</kernel>
    <initrd>/var/lib/vcn/images/x/initrd</initrd>
    <cmdline>console=ttyS0 panic=-1 net.ifnames=0 root=/dev/vda rw</cmdline>
  </os>
  <features>
    <acpi></acpi>
    <apic></apic>
    <kvm>
      <hint-dedicated state="on"></hint-dedicated>
    </kvm>
  </features>
  <cpu mode="host-passthrough" check="none">
    <topology sockets="2" cores="1" threads="2"></topology>
    <cache mode="passthrough"></cache>
    <maxphysaddr mode="passthrough"></maxphysaddr>
    <feature policy="disable" name="vmx"></feature>
    <feature policy="disable" name="svm"></feature>
    <feature policy="require" name="topoext"></feature>
    <feature policy="require" name="invtsc"></feature>
    <numa>
      <cell id="0" cpus="0-1" memory="4194304" unit="KiB"></cell>
      <cell id="1" cpus="2-3" memory="4194304" unit="KiB"></cell>
    </numa>
  </cpu>
  <clock offset="utc"></clock>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <disk type="block" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="stop" io="native" discard="unmap" iothread="1" queues="4"></driver>
      <source dev="/dev/vcn/vcn.v.v-1"></source>
      <target dev="vda" bus="virtio"></target>
      <iotune>
        <total_iops_sec>5000</total_iops_sec>
        <group_name>node</group_name>
      </iotune>
    </disk>
    <disk type="file" device="disk">
      <driver name="qemu" type="raw"></driver>
      <source file="/var/lib/vcn/seeds/x.iso"></source>
      <target dev="vdz" bus="virtio"></target>
      <readonly></readonly>
      <serial>vcn-seed</serial>
    </disk>
    <controller type="usb" model="none"></controller>
    <controller type="pci" index="0" model="pcie-root"></controller>
    <controller type="pci" index="1" model="pcie-root-port">
      <target hotplug="off"></target>
      <address type="pci" domain="0x0000" bus="0x00" slot="0x08" function="0x0"></address>
    </controller>
    <controller type="pci" index="2" model="pcie-root-port">
      <target hotplug="off"></target>
      <address type="pci" domain="0x0000" bus="0x00" slot="0x09" function="0x0"></address>
    </controller>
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
    <hostdev mode="subsystem" type="pci" managed="yes">
      <source>
        <address domain="0x0000" bus="0x3b" slot="0x00" function="0x0"></address>
      </source>
      <address type="pci" domain="0x0000" bus="0x01" slot="0x00" function="0x0" multifunction="on"></address>
    </hostdev>
    <hostdev mode="subsystem" type="pci" managed="yes">
      <source>
        <address domain="0x0000" bus="0x3b" slot="0x00" function="0x1"></address>
      </source>
      <address type="pci" domain="0x0000" bus="0x01" slot="0x00" function="0x1"></address>
    </hostdev>
    <hostdev mode="subsystem" type="pci" managed="yes">
      <source>
        <address domain="0x0000" bus="0xaf" slot="0x00" function="0x2"></address>
      </source>
      <address type="pci" domain="0x0000" bus="0x02" slot="0x00" function="0x0"></address>
    </hostdev>
    <memballoon model="virtio">
      <stats period="10"></stats>
    </memballoon>
    <rng model="virtio">
      <backend model="random">/dev/urandom</backend>
    </rng>
  </devices>
  <capabilities xmlns="http://libvirt.org/schemas/domain/qemu/1.0">
    <del capability="thread-context"></del>
  </capabilities>
</domain>
