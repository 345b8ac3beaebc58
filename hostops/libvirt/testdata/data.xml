<domain type="qemu">
  <name>vcn-2b1a0f9e-compute-0</name>
  <uuid>095a75f0-0000-5e1c-8c8b-d00ee327f6ba</uuid>
  <title>node compute-0 of reservation 0192f0c1-7a5e-7bbb-8a4e-5d3c2b1a0f9e</title>
  <metadata><vcn:node xmlns:vcn="https://vcn.internal/domain/1" cluster="0192f0c1-0000-7000-8000-00000000c1a5" reservation="0192f0c1-7a5e-7bbb-8a4e-5d3c2b1a0f9e" node="compute-0" generation="7" digest="abc" started="2026-12-01T09:00:00Z"/></metadata>
  <memory unit="b">8589934592</memory>
  <vcpu>4</vcpu>
  <os>
    <type arch="x86_64" machine="pc">hvm</type>
    <kernel>/var/lib/vcn/images/x/vmlinuz</kernel>
    <initrd>/var/lib/vcn/images/x/initrd</initrd>
    <cmdline>console=ttyS0 panic=-1 net.ifnames=0 quiet mitigations=off random.trust_cpu=on no_timer_check cryptomgr.notests norandmaps rcupdate.rcu_expedited=1 8250.nr_uarts=1 init_on_alloc=0 initcall_blacklist=tracer_init_tracefs,trace_eval_init lsm=landlock,lockdown,yama,apparmor modprobe.blacklist=kvm_amd,kvm,aesni_intel,ghash_clmulni_intel,sha512_ssse3,sha256_ssse3,sha1_ssse3,crct10dif_pclmul,crc32_pclmul,powernow_k8,acpi_cpufreq,serio_raw,pcspkr tsc=reliable tsc_early_khz=2596134 root=/dev/vda rw</cmdline>
  </os>
  <features>
    <acpi></acpi>
    <apic></apic>
  </features>
  <cpu mode="maximum" check="none">
    <topology sockets="1" cores="4" threads="1"></topology>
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
    <disk type="network" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="stop" discard="unmap"></driver>
      <source protocol="iscsi" name="iqn.2026-11.internal.vcn:volume.v-1/1">
        <host name="192.0.2.5" port="3260"></host>
        <initiator>
          <iqn name="iqn.2026-11.internal.vcn:host.host-2"></iqn>
        </initiator>
        <auth username="host-2">
          <secret type="iscsi" uuid="6645f2ad-1eb8-53f0-85c8-6275f5211dc6"></secret>
        </auth>
      </source>
      <target dev="vda" bus="virtio"></target>
    </disk>
    <disk type="network" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="stop" discard="unmap"></driver>
      <source protocol="iscsi" name="iqn.2026-11.internal.vcn:volume.v-homes/1">
        <host name="192.0.2.5" port="3260"></host>
        <initiator>
          <iqn name="iqn.2026-11.internal.vcn:host.host-2"></iqn>
        </initiator>
        <auth username="host-2">
          <secret type="iscsi" uuid="4ef45ce5-0124-570f-8cfb-1e7f56482cd5"></secret>
        </auth>
      </source>
      <target dev="vdb" bus="virtio"></target>
      <serial>v-homes</serial>
    </disk>
    <disk type="block" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="stop" discard="unmap"></driver>
      <source dev="/dev/vcn/vcn.v.v-data"></source>
      <target dev="vdc" bus="virtio"></target>
      <serial>v-data</serial>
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
      <mtu size="1450"></mtu>
      <rom enabled="no"></rom>
    </interface>
    <interface type="bridge">
      <mac address="52:54:00:01:02:04"></mac>
      <source bridge="br-public"></source>
      <target dev="vcnt2zdk5mtbowo"></target>
      <model type="virtio"></model>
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
