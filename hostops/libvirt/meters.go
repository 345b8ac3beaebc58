package libvirt

import (
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"slices"
	"strconv"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"

	"vcn/hostops"
	"vcn/internal/pause"
)

const (
	// balloonEvery is how often a guest tells QEMU of its memory, in seconds.
	balloonEvery = 10
	// balloonFresh is for how long its word holds: a busy emulated guest is late.
	balloonFresh = time.Minute
	// meterTries and meterPause are for domains that libvirtd is busy with.
	meterTries = 3
	meterPause = 100 * time.Millisecond

	meterStats = golibvirt.DomainStatsVCPU | golibvirt.DomainStatsBalloon | golibvirt.DomainStatsInterface | golibvirt.DomainStatsBlock
)

var _ hostops.Meters = (*Driver)(nil)

// Meters is hostops.Meters. libvirtd reads all domains of ours in one call.
func (d *Driver) Meters(ctx context.Context) ([]hostops.Meter, error) {
	var out []hostops.Meter
	err := d.with(ctx, func(c *conn) (err error) {
		if c.xen {
			out, err = d.xenMeters(c)
			return err
		}
		ours, doms, err := c.marked()
		for try := 0; err == nil && len(doms) > 0 && try < meterTries; try++ {
			if try > 0 && !pause.For(ctx, meterPause) {
				return ctx.Err()
			}
			var records []golibvirt.DomainStatsRecord
			// Without NOWAIT one domain that hangs would hold up the others.
			records, err = c.ConnectGetAllDomainStats(doms, uint32(meterStats),
				uint32(golibvirt.ConnectGetAllDomainsStatsActive|golibvirt.ConnectGetAllDomainsStatsNowait))
			now := d.now()
			doms = doms[:0]
			for _, r := range records {
				if m, whole := readMeter(r.Params, now); !whole {
					doms = append(doms, r.Dom)
				} else if of, ok := ours[r.Dom.UUID]; ok {
					m.Reservation, m.Node, m.Generation, m.Started = of.Reservation, of.Node, of.Generation, of.started()
					out = append(out, m)
				}
			}
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read meters: %w", err)
	}
	slices.SortFunc(out, func(a, b hostops.Meter) int {
		return cmp.Or(cmp.Compare(a.Reservation, b.Reservation), cmp.Compare(a.Node, b.Node))
	})
	return out, nil
}

// marked returns the domains with a process that carry our mark.
func (c *conn) marked() (map[golibvirt.UUID]meta, []golibvirt.Domain, error) {
	all, _, err := c.ConnectListAllDomains(1, golibvirt.ConnectListDomainsActive)
	if err != nil {
		return nil, nil, err
	}
	ours := map[golibvirt.UUID]meta{}
	var doms []golibvirt.Domain
	for _, dom := range all {
		text, err := c.DomainGetMetadata(dom, int32(golibvirt.DomainMetadataElement), golibvirt.OptString{metaNamespace}, golibvirt.DomainAffectLive)
		if is(err, golibvirt.ErrNoDomain, golibvirt.ErrNoDomainMetadata, golibvirt.ErrOperationInvalid) {
			continue // somebody else's, or gone since
		}
		if err != nil {
			return nil, nil, fmt.Errorf("read metadata of %s: %w", dom.Name, err)
		}
		// libvirt takes the name space off what it hands out.
		var m struct {
			meta
			XMLName xml.Name `xml:"node"`
		}
		if err := xml.Unmarshal([]byte(text), &m); err != nil {
			return nil, nil, fmt.Errorf("read metadata of %s: %w", dom.Name, err)
		}
		if m.Cluster == c.cluster {
			ours[dom.UUID], doms = m.meta, append(doms, dom)
		}
	}
	return ours, doms, nil
}

// stats are libvirt's typed parameters by name.
type stats map[string]int64

// readMeter translates libvirt's statistics. whole is false if libvirtd was busy with the
// domain, and left out what it has to ask QEMU for.
func readMeter(params []golibvirt.TypedParam, now time.Time) (m hostops.Meter, whole bool) {
	s := stats{}
	for _, p := range params {
		switch v := p.Value.I.(type) {
		case int32:
			s[p.Field] = int64(v)
		case uint32:
			s[p.Field] = int64(v)
		case int64:
			s[p.Field] = v
		case uint64:
			s[p.Field] = int64(v)
		}
	}
	m = hostops.Meter{
		Read: now, CPUs: int(s["vcpu.current"]), CPUTime: time.Duration(s.sum("vcpu", "time")), CPUWait: time.Duration(s.sum("vcpu", "delay")),
		MemoryBytes: s["balloon.maximum"] << 10, ResidentBytes: s["balloon.rss"] << 10, MemoryUsedBytes: -1,
		Disk: hostops.DiskMeter{
			ReadBytes: s.sum("block", "rd.bytes"), WrittenBytes: s.sum("block", "wr.bytes"),
			Reads: s.sum("block", "rd.reqs"), Writes: s.sum("block", "wr.reqs"),
		},
		Network: hostops.NetMeter{
			ReceivedBytes: s.sum("net", "rx.bytes"), SentBytes: s.sum("net", "tx.bytes"),
			ReceivedPackets: s.sum("net", "rx.pkts"), SentPackets: s.sum("net", "tx.pkts"),
		},
	}
	usable, said := s["balloon.usable"]
	if said && now.Sub(time.Unix(s["balloon.last-update"], 0)) < balloonFresh {
		m.MemoryUsedBytes = max(s["balloon.available"]-usable, 0) << 10
	}
	_, asked := s["block.0.rd.bytes"]
	return m, asked || s["block.count"] == 0
}

// sum adds up a value of all things of a kind, such as the bytes read from all disks.
func (s stats) sum(kind, value string) int64 {
	total := int64(0)
	for i := range s[kind+"."+countOf(kind)] {
		total += s[kind+"."+strconv.FormatInt(i, 10)+"."+value]
	}
	return total
}

// countOf is libvirt's word for how many things of a kind follow.
func countOf(kind string) string {
	if kind == "vcpu" {
		return "maximum"
	}
	return "count"
}
