# Configuration of this host. "vcnd init" and "vcnd join" write it, and keep the settings that it has by then.
# "man vcnd.yaml" has every key, and "man vcnd" the first steps.

# To configure the host yourself, set at least its address in the network between hosts.
#address: 10.0.0.1
